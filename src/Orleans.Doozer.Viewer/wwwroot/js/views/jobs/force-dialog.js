// @ts-check
// Confirms the deletion of the claim of a run that ignores its cancellation.

import { openDialog } from '../../lib/dialog.js';
import { h } from '../../lib/dom.js';
import { visible } from '../../lib/visible.js';

/**
 * @param {string} name The job's name.
 * @param {() => void} confirmed
 */
export function confirmForce(name, confirmed) {
    const force = h('button', { type: 'button', class: 'button danger', 'data-testid': 'confirm-force' }, 'Force cancel');
    const keep = h('button', { type: 'button', class: 'button', autofocus: true }, 'Keep waiting');
    const dialog = openDialog('Force the cancellation?',
        h('p', {}, 'The run of ', h('strong', {}, visible(name)), ' has not stopped. Forcing lets the job run again.'),
        h('p', { class: 'notice danger' }, "The run's code may continue and overlap with the next run. Only its fenced writes "
            + 'are rejected. It is safer to restart its process.'),
        h('div', { class: 'editor-bar' }, force, keep));
    keep.onclick = () => dialog.close();
    force.onclick = () => {
        dialog.close();
        confirmed();
    };
}
