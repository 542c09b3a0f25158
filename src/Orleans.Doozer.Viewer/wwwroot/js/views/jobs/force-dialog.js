// @ts-check
// Confirms the deletion of the claim of a run that ignores its cancellation.

import { Command } from '../../lib/command.js';
import { openDialog } from '../../lib/dialog.js';
import { h } from '../../lib/dom.js';
import { visibleName } from '../../lib/visible.js';

/**
 * @param {string} name The job's name.
 * @param {() => Promise<void>} send
 */
export function confirmForce(name, send) {
    const command = new Command();
    const force = h('button', { type: 'button', class: 'button danger', 'data-testid': 'confirm-force' }, 'Force cancel');
    const keep = h('button', { type: 'button', class: 'button', autofocus: true }, 'Keep waiting');
    const dialog = openDialog('Force the cancellation?',
        h('p', {}, 'The run of ', h('strong', {}, visibleName(name)), ' has not stopped. Forcing lets the job run again.'),
        h('p', { class: 'notice danger' }, "The run's code may continue and overlap with the next run. Only its fenced writes "
            + 'are rejected. It is safer to restart its process.'),
        h('div', { class: 'editor-bar' }, force, keep), command.element);
    keep.onclick = () => dialog.close();
    command.bind(force, async () => {
        if (await command.run(force, { progress: 'Canceling', failure: 'The run was not canceled' }, send)) {
            dialog.close();
        }
    });
}
