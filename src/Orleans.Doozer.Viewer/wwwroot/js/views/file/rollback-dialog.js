// @ts-check
// Confirms the restore of a directory. The node plans and commits it, and reports a conflict if the comparison is out of date.

import { ApiError } from '../../api/http.js';
import { openDialog, revealFailure } from '../../lib/dialog.js';
import { fill, h } from '../../lib/dom.js';
import { integer, plural } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';

/**
 * @param {import('../../main.js').App} app
 * @param {import('./directory-view.js').Comparison} comparison
 * @param {{ restored: (revision: number) => void, compareAgain: () => void }} actions
 * @returns {void}
 */
export function confirmRollback(app, { path, from, at, count, warnings }, actions) {
    const needsForce = warnings.length > 0;
    const force = h('input', { type: 'checkbox', 'data-testid': 'force' });
    const button = h('button', {
        type: 'button', class: 'button danger', 'data-testid': 'confirm-restore-all', disabled: needsForce,
        on: { click: () => void restore() },
    }, 'Restore');
    const note = h('div', { role: 'alert' },
        ...warnings.map((warning) => h('p', { class: 'notice warning' }, 'Warning: ', visible(warning), '.')),
        needsForce && h('label', { class: 'override' }, force, 'Restore it anyway'));
    const dialog = openDialog(`Restore ${plural(count, 'file')}?`,
        h('p', {}, h('code', { class: 'path' }, visible(path)),
            ` is restored to revision ${integer(from)}. Files that were created since are deleted.`),
        note,
        h('div', { class: 'editor-bar' }, button,
            h('button', { type: 'button', class: 'button', autofocus: true, on: { click: () => dialog.close() } }, 'Cancel')));
    force.addEventListener('change', () => {
        button.disabled = !force.checked;
    });

    async function restore() {
        button.disabled = true;
        force.disabled = true;
        try {
            const { revision } = await app.http.change('POST', '/api/rollback', {}, { path, revision: from, at, force: force.checked });
            app.announcer.say(`Restored in revision ${revision}`);
            dialog.close();
            actions.restored(revision);
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            showFailure(error);
        }
    }

    /** @param {ApiError} error */
    function showFailure(error) {
        revealFailure(note);
        const isUnknown = error.status === 0 || error.status === 504;
        fill(note, h('p', { class: 'notice warning' },
            isUnknown ? 'The files may or may not have been restored: ' : 'The restore failed: ', visible(error.message), '.'));
        const compareAgain = () => {
            dialog.close();
            actions.compareAgain();
        };
        button.replaceWith(h('button', { type: 'button', class: 'button primary', on: { click: compareAgain } }, 'Compare again'));
    }
}
