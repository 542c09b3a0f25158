// @ts-check
// Who holds and who waits for each lock, election and semaphore.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set } from '../../lib/dom.js';
import { integer, plural } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { confirmFree } from './free-dialog.js';
import { LockCard } from './lock-card.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('../../types.js').LocksFrame} LocksFrame
 */

class LocksView {
    title = 'Locks';
    /** @type {Map<string, LockCard>} */
    #cards = new Map();
    #unfollow = () => {};
    #shown = false;

    summary = h('p', { 'data-testid': 'locks-summary' }, 'Loading the locks.');
    problem = h('p', { class: 'notice warning', hidden: true });
    cards = h('div', { class: 'locks' });
    more = h('p', { class: 'quiet', hidden: true });
    element = h('div', { class: 'page' }, h('div', { class: 'page-head' }, h('h1', {}, 'Locks'), this.summary), this.problem, this.cards, this.more);

    /** @param {App} app */
    constructor(app) {
        this.app = app;
    }

    show() {
        if (!this.#shown) {
            this.#shown = true;
            this.#unfollow = this.app.live.feed('locks', (frame) => this.#draw(frame));
        }
    }

    hide() {
        this.#shown = false;
        this.#unfollow();
    }

    /** @param {LocksFrame} frame */
    #draw(frame) {
        if (frame.count === 0) {
            fill(this.summary, 'No locks are held. ', h('code', {}, 'doozer lock NAME -- COMMAND'), ' acquires one.');
        } else {
            fill(this.summary, `${plural(frame.count, 'lock')}, ${integer(frame.waiting)} waiting, ${plural(frame.leases, 'lease')}`);
        }
        set(this.problem, 'hidden', frame.problem === undefined);
        fill(this.problem, 'The remaining lease times are unknown: ', visible(frame.problem ?? ''));
        arrange(this.cards, this.#cards, frame.locks, (lock) => lock.path, () => new LockCard((lock, place) => confirmFree(this.app, lock, place)), (card, lock) => card.draw(lock, frame.at, this.app.session.canWrite));
        const hidden = frame.count - frame.locks.length;
        set(this.more, 'hidden', hidden <= 0);
        fill(this.more, `${plural(hidden, 'more lock')}: `, h('a', { href: '/tree' }, 'the tree'), ' has all of them. Locks with waiters are listed first.');
    }
}

/** @param {App} app */
export const create = (app) => new LocksView(app);
