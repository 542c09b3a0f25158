// @ts-check
// Asks before an action that cannot be undone.

import { openDialog } from './dialog.js';
import { h } from './dom.js';

/**
 * Resolves to true if the user chooses the action. The focus starts on the other button.
 * @param {string} title
 * @param {{ action: string, decline?: string }} labels
 * @param {...(import('./dom.js').Child)} children
 * @returns {Promise<boolean>}
 */
export function ask(title, { action, decline = 'Continue editing' }, ...children) {
    return new Promise((resolve) => {
        const dialog = openDialog(title, ...children, h('div', { class: 'editor-bar' },
            h('button', { type: 'button', class: 'button', autofocus: true, on: { click: () => dialog.close() } }, decline),
            h('button', {
                type: 'button', class: 'button danger', 'data-testid': 'agree', on: { click: () => dialog.close('agree') },
            }, action)));
        dialog.addEventListener('close', () => resolve(dialog.returnValue === 'agree'));
    });
}
