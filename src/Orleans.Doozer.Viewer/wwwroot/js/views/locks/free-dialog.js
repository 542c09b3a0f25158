// @ts-check
// Taking a lock from a process that hangs: what that means comes first.

import { openDialog } from '../../lib/dialog.js';
import { fill, h } from '../../lib/dom.js';
import { duration } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { Writer } from '../../model/writer.js';

/**
 * @param {import('../../main.js').App} app
 * @param {import('../../types.js').LockInfo} lock
 * @param {import('../../types.js').LockPlace} place
 */
export function confirmFree(app, lock, place) {
    const owner = place.owner === '' ? 'its holder' : place.owner;
    const lease = place.lease?.timeMs === undefined ? 'It has no lease, so it stays held until it is released.'
        : `Its lease is still being renewed. It is safer to stop that process: the lock is then released within ${duration(place.lease.timeMs)}.`;
    const note = h('div', { role: 'alert' });
    const button = h('button', { type: 'button', class: 'button danger', 'data-testid': 'confirm-free', on: { click: () => void free() } }, 'Release');
    const dialog = openDialog('Release this lock?', h('p', {}, h('strong', {}, visible(lock.name)), ' is held by ', visible(owner), '.'),
        h('p', { class: 'notice danger' }, 'The next waiter acquires it immediately. If the current holder is still running, both run until it detects the loss. '
            + 'A paused holder detects it only when it resumes. Its writes that are fenced by the lock are rejected from now on; its other writes are not.'),
        h('p', {}, lease), note,
        h('div', { class: 'editor-bar' }, button, h('button', { type: 'button', class: 'button', autofocus: true, on: { click: () => dialog.close() } }, 'Cancel')));

    async function free() {
        button.disabled = true;
        const outcome = await new Writer(app.http).delete(place.path, place.revision);
        if (outcome.kind === 'done') {
            app.announcer.say('The lock was released');
            dialog.close();
        } else {
            fill(note, h('p', { class: 'notice warning' }, outcome.kind === 'conflict' ? 'Another process already holds it.' : visible(outcome.message)));
        }
    }
}
