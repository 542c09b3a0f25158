// @ts-check
// One lock: who holds it, and the first of those who wait, in their order. Made once, changed in place every second.

import { arrange } from '../../lib/arrange.js';
import { contentOf } from '../../lib/bytes.js';
import { fill, h, set, setText } from '../../lib/dom.js';
import { bytes, duration, integer, plural } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { formatLabel } from '../../lib/value-format.js';
import { visible, visibleName, visibleText } from '../../lib/visible.js';
import { redraw } from '../redraw.js';

/**
 * @typedef {import('../../types.js').LockInfo} LockInfo
 * @typedef {import('../../types.js').LockPlace} LockPlace
 */

/** What each state is called. */
const STATES = { leads: 'leads', holds: 'holds', shares: 'shares', waits: 'waits', holdsOrWaits: 'holds or waits' };

export class LockCard {
    /** @type {Map<string, Place>} */
    #places = new Map();

    /** @param {(lock: LockInfo, place: LockPlace) => void} free */
    constructor(free) {
        this.free = free;
    }

    name = h('a', { class: 'lock-name' });
    kind = h('span', { class: 'badge' });
    waiting = h('span', { class: 'lock-waiting' });
    published = h('p', { class: 'lock-published' });
    places = h('ol', { class: 'places' });
    more = h('p', { class: 'quiet' });
    element = h('article', { class: 'card lock', 'data-testid': 'lock' },
        h('div', { class: 'lock-head' }, h('h2', {}, this.name), this.kind, this.waiting), this.published, this.places, this.more);

    /** @param {LockInfo} lock @param {number} now by the node's clock */
    draw(lock, now) {
        set(this.name, 'href', link('tree', lock.path));
        redraw(this.name, [lock.name], () => [visibleName(lock.name)]);
        setText(this.kind, lock.kind);
        setText(this.waiting, lock.waiting ? `${integer(lock.waiting)} waiting` : '');
        set(this.published, 'hidden', lock.published === undefined);
        if (lock.published) {
            const { encoding, length, truncated } = lock.published;
            const label = formatLabel(lock.published);
            fill(this.published, 'Published ', label ?? h('code', {}, encoding === 'text' ? visible(contentOf(lock.published)) : `binary, ${bytes(length)}`, truncated && encoding === 'text' ? '...' : ''));
        }
        arrange(this.places, this.#places, lock.queue, (place) => String(place.revision), () => new Place(), (part, place) => part.draw(place, now, lock.kind === 'election', place.writable ? () => this.free(lock, place) : null));
        const more = lock.count - lock.queue.length;
        set(this.more, 'hidden', more <= 0);
        redraw(this.more, [more, lock.name], () => [
            h('a', { href: `/locks?${new URLSearchParams({ search: lock.name })}` }, `and ${plural(more, 'other')} behind them`)]);
    }
}

/** One who holds the lock or waits for it. */
class Place {
    state = h('span', { class: 'place-state' });
    owner = h('span', { class: 'place-owner' });
    since = h('span', { class: 'place-time' });
    left = h('a', { class: 'place-time' });
    /** @type {(() => void) | null} */
    #free = null;
    button = h('button', { type: 'button', class: 'button small', 'data-testid': 'free', on: { click: () => this.#free?.() } }, 'Release');
    element = h('li', { class: 'place' }, this.state, this.owner, this.since, this.left, this.button);

    /** @param {LockPlace} place @param {number} now @param {boolean} isElection @param {(() => void) | null} free */
    draw({ state, owner, since, lease }, now, isElection, free) {
        this.#free = free;
        set(this.button, 'hidden', free === null || state === 'waits');
        set(this.button, 'aria-label', `Release the lock held by ${visibleText(owner)}`);
        set(this.element, 'data-state', state);
        setText(this.state, STATES[isElection && state === 'holds' ? 'leads' : state]);
        show(this.owner, owner === '' ? 'unknown' : owner);
        setText(this.since, since === undefined ? '' : `requested ${duration(Math.max(0, now - since))} ago`);
        set(this.since, 'title', since === undefined ? null : new Date(since).toISOString());
        // Only holders' leases are worth a stop of the tab key.
        set(this.left, 'href', lease && state !== 'waits' ? link('tree', `/ctl/lease/${lease.id}`) : null);
        set(this.left, 'title', lease ? `Lease ${lease.id} of ${visibleText(lease.owner ?? 'nobody')}; each renewal gives it ${duration(lease.timeMs)}` : 'It is held until its file is deleted');
        setText(this.left, !lease ? 'no lease' : lease.leftMs === undefined ? 'has a lease' : `${duration(lease.leftMs)} left`);
    }
}

/** Text from the store, drawn again only if it differs. @param {HTMLElement} element @param {string} text */
function show(element, text) {
    if (element.dataset.text !== text) {
        element.dataset.text = text;
        fill(element, visible(text));
    }
}
