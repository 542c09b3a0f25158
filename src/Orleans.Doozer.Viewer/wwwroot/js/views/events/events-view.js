// @ts-check
// The stream of changes, newest first: filtered by a glob, held still with one click.

import { fill, h, set, setText } from '../../lib/dom.js';
import { integer, plural } from '../../lib/format.js';
import { icon } from '../../lib/icons.js';
import { link, ROOT } from '../../lib/paths.js';
import { VirtualList } from '../../lib/virtual-list.js';
import { fromVisible, visible } from '../../lib/visible.js';
import { Summary } from '../summary.js';
import { EventLog, MOST } from './event-log.js';
import { createEventRow, renderEventRow } from './event-row.js';
import { EventStream } from './event-stream.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('../../shell/router.js').Route} Route
 */

const EVERYTHING = '/**';
const TYPING_MS = 250;

class EventsView {
    title = 'Events';
    log = new EventLog();
    /** @type {EventStream | null} */
    #stream = null;
    /** The stream's filter, as the user typed it. */
    #text = EVERYTHING;
    /** The revision at which the user started the stream. @type {number | undefined} */
    #start;
    #paused = false;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #typing;
    /** Revisions shown per second, for the eye that cannot count them. */
    #rate = { at: 0, revision: 0 };

    filter = h('input', {
        type: 'search', class: 'filter', placeholder: 'All files; or a part of a path, or a glob like /app/**', 'aria-label': 'Only changes of these files',
        spellcheck: 'false', autocomplete: 'off', 'data-testid': 'events-filter', on: { input: () => this.#typed() },
    });
    from = h('input', { type: 'number', class: 'time-field', min: 1, 'aria-label': 'Start at revision', placeholder: 'from revision', on: { change: () => this.#go() } });
    pauseButton = h('button', { type: 'button', class: 'button', 'data-testid': 'pause', on: { click: () => this.#pause(!this.#paused) } });
    later = h('button', { type: 'button', class: 'button small', hidden: true, on: { click: () => this.#showLater() } }, 'Show later changes');
    note = h('div', { class: 'events-note' }, this.later);
    speed = h('span', { class: 'badge' });
    scroller = h('div', { class: 'event-scroller', tabindex: 0, role: 'log', 'aria-live': 'off', 'aria-label': 'Changes, newest first', 'data-testid': 'events' });
    element = h('div', { class: 'events-view' }, h('h1', { class: 'visually-hidden' }, 'Events'),
        h('div', { class: 'toolbar' }, h('label', { class: 'filter-box' }, icon('search'), this.filter), this.from, this.speed, this.pauseButton),
        this.note, h('div', { class: 'event-row event-head', 'aria-hidden': 'true' }, h('span', {}, 'Revision'), h('span', {}, 'Change'), h('span', {}, 'Path'), h('span', {}, 'Time and author'), h('span', {}, 'Value')),
        this.scroller);
    list = new VirtualList({
        viewport: this.scroller, rowHeight: matchMedia('(max-width: 860px)').matches ? 72 : 32,
        create: createEventRow, render: (row, index) => renderEventRow(row, this.log.at(index)),
    });

    /** @param {App} app */
    constructor(app) {
        this.app = app;
        app.live.status.follow(({ revision }) => this.#measure(revision));
        this.summary = new Summary(app.health, { class: 'tree-note', 'data-testid': 'events-note' });
        this.note.prepend(this.summary.element);
        this.#pause(false);
    }

    /** @param {Route} route */
    show(route) {
        const text = route.query.get('filter') ?? '';
        const wanted = text.trim() || EVERYTHING;
        if (document.activeElement !== this.filter) {
            this.filter.value = text;
        }
        const revision = Number(route.query.get('from'));
        const start = Number.isSafeInteger(revision) && revision > 0 ? revision : undefined;
        if (!this.#stream || wanted !== this.#text || start !== this.#start) {
            this.from.value = String(start ?? '');
            this.#begin(wanted, start);
        }
    }

    hide() {
        // A stream that nobody sees is not sent. Coming back begins it again, with what happened shortly before.
        clearTimeout(this.#typing);
        this.#stream?.close();
        this.#stream = null;
    }

    /** @param {string} text @param {number} [start] where to begin; left out: shortly before now */
    #begin(text, start) {
        this.#stream?.close();
        this.log.clear();
        this.#text = text;
        this.#start = start;
        this.#stream = new EventStream(this.app, { text: fromVisible(text) }, (rows) => this.#take(this.log.add(rows)));
        this.#stream.start(start);
        this.list.update(0);
        this.#draw();
    }

    /** @param {number} added */
    #take(added) {
        if (added > 0 && !this.#paused) {
            this.list.shift(added);
        }
        this.#draw();
    }

    #draw() {
        set(this.later, 'hidden', this.#paused || this.#stream?.phase !== 'full');
        if (this.#paused) {
            this.summary.show(this.log.waiting === 0 ? 'Paused.' : `Paused; ${plural(this.log.waiting, 'newer change')} waiting.`);
        } else if (this.#stream) {
            this.summary.show(visible(this.#describe(this.#stream)));
            this.list.update(this.log.count);
        }
    }

    /** @param {EventStream} stream @returns {string} */
    #describe({ phase, problem, first, next = 1 }) {
        if (problem !== '' || phase === 'loading') {
            return problem || 'Loading the changes.';
        }
        const { changes } = this.log;
        const files = this.#text === EVERYTHING ? '' : ` of ${this.#text}`;
        const since = integer(this.log.count === MOST ? changes[0].revision : first);
        if (changes.length === 0) {
            return `No changes${files} since revision ${since}.`;
        }
        const range = phase === 'full' ? `from revision ${since} to ${integer(next - 1)}` : `since revision ${since}`;
        return `${plural(changes.length, 'change')}${files} ${range}, newest first.`;
    }

    /** @param {boolean} paused */
    #pause(paused) {
        this.#paused = paused;
        this.log.hold(paused);
        fill(this.pauseButton, icon(paused ? 'play' : 'pause'), paused ? 'Resume' : 'Pause');
        set(this.element, 'data-paused', String(paused));
        this.#draw();
    }

    #typed() {
        clearTimeout(this.#typing);
        this.#typing = setTimeout(() => this.#go(), TYPING_MS);
    }

    #showLater() {
        this.from.value = String(this.#stream?.next);
        this.#go();
    }

    #go() {
        this.app.router.go(link('events', ROOT, { filter: this.filter.value.trim(), from: this.from.value }), { replace: true });
    }

    /** @param {number | undefined} revision */
    #measure(revision) {
        const now = performance.now();
        const passed = now - this.#rate.at;
        if (revision === undefined || passed < 900) {
            return;
        }
        const perSecond = Math.round((revision - this.#rate.revision) / passed * 1000);
        setText(this.speed, this.#rate.at === 0 ? '' : `${integer(Math.max(0, perSecond))} revisions/s`);
        this.#rate = { at: now, revision };
    }
}

/** @param {App} app */
export const create = (app) => new EventsView(app);
