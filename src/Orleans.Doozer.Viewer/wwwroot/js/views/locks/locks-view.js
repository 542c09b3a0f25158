// @ts-check
// Who holds and who waits for each lock, election and semaphore.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set } from '../../lib/dom.js';
import { integer, plural } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { AddressedFilter } from '../addressed-filter.js';
import { Summary } from '../summary.js';
import { confirmFree } from './free-dialog.js';
import { LockCard } from './lock-card.js';
import { LockSearch } from './lock-search.js';
import { describeUnexamined } from './unexamined.js';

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
    /** The feed's latest frame. @type {LocksFrame | null} */
    #unfiltered = null;

    head = h('div', { class: 'page-head' }, h('h1', {}, 'Locks'));
    problem = h('p', { class: 'notice warning', hidden: true });
    cards = h('div', { class: 'locks dated' });
    filter = new AddressedFilter('Search by name', 'Only locks with waiters or without a lease', () => this.#update());
    element = h('div', { class: 'page' }, this.head, this.problem, this.filter.element, this.cards, this.filter.rest);

    /** @param {App} app */
    constructor(app) {
        this.app = app;
        this.summary = new Summary(app.health, { 'data-testid': 'locks-summary' });
        this.head.append(this.summary.element);
        this.search = new LockSearch(app.http, this.filter, (frame) => this.#draw(frame), (message) => {
            set(this.filter.rest, 'hidden', true);
            this.#report(`The search failed: ${message}`);
        });
    }

    show() {
        if (this.filter.restore()) {
            // The cards of the previous search would offer to release another lock than the link names.
            this.#cards.clear();
            fill(this.cards);
            set(this.filter.rest, 'hidden', true);
            this.#update();
        }
        if (!this.#shown) {
            this.#shown = true;
            this.summary.show('Loading the locks.');
            this.#unfollow = this.app.live.feed('locks', (frame) => {
                this.#unfiltered = frame;
                this.#update();
            });
        }
    }

    hide() {
        this.#shown = false;
        this.#unfollow();
        this.#unfiltered = null;
    }

    #update() {
        if (this.filter.isActive) {
            void this.search.refresh();
        } else if (this.#unfiltered) {
            this.#draw(this.#unfiltered);
        }
    }

    /** @param {string} problem */
    #report(problem) {
        set(this.problem, 'hidden', problem === '');
        fill(this.problem, visible(problem));
    }

    /** @param {LocksFrame} frame */
    #draw(frame) {
        if (frame.count === 0) {
            this.summary.show('No locks are held. ', h('code', {}, 'doozer lock NAME -- COMMAND'), ' acquires one.');
        } else {
            this.summary.show(`${plural(frame.count, 'lock')}, ${integer(frame.waiting)} waiting, ${plural(frame.leases, 'lease')}`,
                frame.unexamined > 0 && `. ${describeUnexamined(frame)}`);
        }
        this.#report(frame.problem === undefined ? '' : `The remaining lease times are unknown: ${frame.problem}`);

        // The node orders by the number of waiters, which would move the cards while the user aims at one.
        const locks = frame.locks.toSorted((left, right) => Number(Boolean(right.waiting)) - Number(Boolean(left.waiting)) || (left.path < right.path ? -1 : 1));
        arrange(this.cards, this.#cards, locks, (lock) => lock.path, () => new LockCard((lock, place) => confirmFree(this.app, lock, place)), (card, lock) => card.draw(lock, frame.at));
        this.filter.isPartial = frame.unexamined > 0;
        this.filter.count(frame.locks.length, this.filter.isActive ? frame.matching : frame.count);
    }
}

/** @param {App} app */
export const create = (app) => new LocksView(app);
