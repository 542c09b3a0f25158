// @ts-check
// Taking a lock from a process that hangs: what that means comes first.

import { ApiError } from '../../api/http.js';
import { Command } from '../../lib/command.js';
import { openDialog } from '../../lib/dialog.js';
import { h } from '../../lib/dom.js';
import { duration, plural } from '../../lib/format.js';
import { visible, visibleName } from '../../lib/visible.js';

/**
 * @param {import('../../main.js').App} app
 * @param {import('../../types.js').LockInfo} lock
 * @param {import('../../types.js').LockPlace} place
 */
export function confirmFree(app, lock, place) {
    const owner = place.owner === '' ? 'its holder' : place.owner;
    const lease = place.lease?.timeMs === undefined ? 'It has no lease, so it stays held until it is released.'
        : 'It is safer to make sure that the process has stopped: '
            + `its lease then expires within ${duration(place.lease.timeMs)}, which has the same effect.`;
    const command = new Command();
    const button = h('button', { type: 'button', class: 'button danger', 'data-testid': 'confirm-free' }, 'Release');
    const dialog = openDialog('Release this lock?', h('p', {}, h('strong', {}, visibleName(lock.name)), ' is held by ', visible(owner), '.'),
        h('p', { class: 'notice danger' }, describeEffect(lock), ' A paused holder detects it only when it resumes. '
            + 'Its writes that are fenced by the lock are rejected from now on; its other writes are not.'),
        h('p', {}, lease),
        h('div', { class: 'editor-bar' }, button, h('button', { type: 'button', class: 'button', autofocus: true, on: { click: () => dialog.close() } }, 'Cancel')),
        command.element);

    command.bind(button, async () => {
        if (await command.run(button, { progress: 'Releasing', failure: 'Nothing was released' }, free)) {
            app.announcer.say(`The lock was taken from ${owner}`);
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

/**
 * Tells who has the lock once one holder has lost it.
 * @param {import('../../types.js').LockInfo} lock
 * @returns {string}
 */
function describeEffect({ count, waiting }) {
    const overlap = 'If the current holder is still running, both run until it detects the loss.';
    if (waiting === undefined) {
        return `If this process has a permit of the semaphore, any next waiter acquires it immediately. ${overlap}`;
    }
    const others = count - waiting - 1;
    if (others > 0) {
        return `Only this holder loses the lock. ${plural(others, 'other holder still shares', 'other holders still share')} it, `
            + 'so no waiter acquires it yet. If this holder is still running, it continues until it detects the loss.';
    }
    const next = waiting > 0 ? 'The next waiter acquires it immediately.' : 'No process waits, so the next to ask acquires it.';
    return `${next} ${overlap}`;
}
