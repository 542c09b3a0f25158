// @ts-check
// Delivers each change of a glob once and in order, from the history and then live. It reports every gap, and continues.

import { ApiError } from '../../api/http.js';
import { integer, plural } from '../../lib/format.js';
import { MOST } from './event-log.js';

/**
 * @typedef {import('./event-log.js').LogRow} LogRow
 * @typedef {{ at: number, oldest: number, from: number, next: number, events: import('../../types.js').StoreEvent[] }} EventPage
 */

const NEWEST = 200;
const PAGE = 1000;
const RETRY_MS = 2000;

export class EventStream {
    /** @type {'loading' | 'live' | 'full'} A full stream has stopped, so that no change displaces the requested ones. */
    phase = 'loading';
    /** Why the last request failed, or an empty string. */
    problem = '';
    /** The first revision that the stream covers. @type {number | undefined} */
    first;
    /** The first revision that has not been delivered. @type {number | undefined} */
    next;
    #closed = new AbortController();
    #unwatch = () => {};
    /** How many more changes the stream may read from the requested revision on. */
    #room = 0;

    /**
     * @param {import('../../main.js').App} app
     * @param {import('../../lib/paths.js').Search} search
     * @param {(rows: LogRow[]) => void} take Also called without rows, when the phase or the problem changes.
     */
    constructor(app, search, take) {
        this.app = app;
        this.search = search;
        this.take = take;
    }

    /** @param {number} [from] Without it, the stream starts with the newest changes. */
    start(from) {
        this.next = from;
        this.#room = from === undefined ? 0 : MOST - 1;
        void this.#resume();
    }

    close() {
        this.#closed.abort();
        this.#unwatch();
    }

    async #resume() {
        this.#unwatch();
        try {
            await (this.#room > 0 ? this.#readForward() : this.#readNewest());
        } catch (error) {
            if (this.#closed.signal.aborted) {
                return;
            }
            this.#fail(error instanceof Error ? error.message : String(error), !(error instanceof ApiError && error.status === 400));
        }
    }

    async #readForward() {
        while (this.#room > 0) {
            const page = await this.#readPage();
            this.#room -= page?.events.length ?? 0;
            if (page && page.next > page.at) {
                this.#room = 0;
                this.#watch(page.next);
                return;
            }
        }
        this.phase = 'full';
        this.take([]);
    }

    /** @returns {Promise<EventPage | null>} Null if the stream has moved on to the start of the history instead. */
    async #readPage() {
        try {
            const page = await this.#get({ limit: Math.min(PAGE, this.#room) });
            this.#deliver(page, []);
            return page;
        } catch (error) {
            if (!(error instanceof ApiError) || error.status !== 410) {
                throw error;
            }
            this.#closed.signal.throwIfAborted();
            this.#skipTo(error.body.error.oldest);
            return null;
        }
    }

    async #readNewest() {
        const { next } = this;
        const page = await this.#get({ newest: 'true', limit: next === undefined ? NEWEST : PAGE });
        this.#deliver(page, next === undefined || page.from <= next ? [] : [{ gap: describeGap(next, page) }]);
        this.#watch(page.next);
    }

    /**
     * @param {Record<string, string | number>} parameters
     * @returns {Promise<EventPage>}
     */
    async #get(parameters) {
        const { signal } = this.#closed;
        const query = { ...this.search, from: this.next, ...parameters };
        const page = await this.app.http.get('/api/events', query, signal);
        signal.throwIfAborted();
        return page;
    }

    /**
     * @param {EventPage} page
     * @param {LogRow[]} gaps
     */
    #deliver(page, gaps) {
        this.first ??= page.from;
        this.next = page.next;
        this.problem = '';
        this.take([...gaps, ...page.events]);
    }

    /** @param {number} oldest */
    #skipTo(oldest) {
        this.next = oldest;
        this.take([{ gap: `Changes before revision ${integer(oldest)} are no longer in the history` }]);
    }

    /** @param {number} from */
    #watch(from) {
        this.phase = 'live';
        this.take([]);
        this.#unwatch = this.app.live.watch('events', { ...this.search, from, mode: 'all' }, {
            events: ({ events, next }) => {
                this.next = next;
                this.take(events);
            },

            // The node skips revisions, whether they match or not, and the history still has them.
            skipped: () => void this.#resume(),
            tooLate: ({ oldest }) => {
                this.#skipTo(oldest);
                void this.#resume();
            },
            error: (message) => this.#fail(message, true),
        });
    }

    /**
     * @param {string} problem
     * @param {boolean} retries
     */
    #fail(problem, retries) {
        this.problem = retries ? `Changes may be missing: ${problem}. Retrying.` : problem;
        this.take([]);
        if (retries) {
            setTimeout(() => void this.#resume(), RETRY_MS);
        }
    }
}

/**
 * @param {number} missing The first revision that is missing.
 * @param {EventPage} page
 * @returns {string}
 */
function describeGap(missing, { from, oldest }) {
    if (from <= oldest) {
        return `Changes before revision ${integer(oldest)} are no longer in the history`;
    }
    const range = `${integer(missing)} to ${integer(from - 1)}`;
    return `${plural(from - missing, 'revision')} skipped because the stream fell behind: ${range}`;
}
