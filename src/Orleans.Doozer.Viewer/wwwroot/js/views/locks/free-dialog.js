// @ts-check
// Taking a lock from a process that hangs: what that means comes first.

import { ApiError } from '../../api/http.js';
import { Command } from '../../lib/command.js';
import { openDialog } from '../../lib/dialog.js';
import { h } from '../../lib/dom.js';
import { duration } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';

/**
 * @param {import('../../main.js').App} app
 * @param {import('../../types.js').LockInfo} lock
 * @param {import('../../types.js').LockPlace} place
 */
export function confirmFree(app, lock, place) {
    const owner = place.owner === '' ? 'its holder' : place.owner;
    const lease = place.lease?.timeMs === undefined ? 'It has no lease, so it stays held until it is released.'
        : `It is safer to make sure that the process has stopped: its lease then expires within ${duration(place.lease.timeMs)}, which releases the lock.`;
    const command = new Command();
    const button = h('button', { type: 'button', class: 'button danger', 'data-testid': 'confirm-free' }, 'Release');
    const dialog = openDialog('Release this lock?', h('p', {}, h('strong', {}, visible(lock.name)), ' is held by ', visible(owner), '.'),
        h('p', { class: 'notice danger' }, 'The next waiter acquires it immediately. If the current holder is still running, both run until it detects the loss. '
            + 'A paused holder detects it only when it resumes. Its writes that are fenced by the lock are rejected from now on; its other writes are not.'),
        h('p', {}, lease),
        h('div', { class: 'editor-bar' }, button, h('button', { type: 'button', class: 'button', autofocus: true, on: { click: () => dialog.close() } }, 'Cancel')),
        command.element);

    command.bind(button, async () => {
        if (await command.run(button, { progress: 'Releasing', failure: 'Nothing was released' }, free)) {
            app.announcer.say('The lock was released');
            dialog.close();
        }
    });

    async function free() {
        try {
            await app.http.change('DELETE', '/api/file', { path: place.path, revision: place.revision });
        } catch (error) {
            if (error instanceof ApiError && error.status === 409) {
                button.hidden = true;
                throw new Error(error.body.current ? "that holder's entry has changed; check the lock again" : 'that process no longer holds the lock');
            }
            throw error;
        }
    }
}
