// @ts-check
// Polls the node for its report of the jobs. A watch would not suffice, because a job becomes late without a change in the store.

import { plural } from '../../lib/format.js';

/**
 * @typedef {object} Attempt
 * @property {boolean} manual
 * @property {number} attempt
 * @property {number} started
 * @property {number} ended
 * @property {string} [owner]
 * @property {string} outcome
 * @property {string} [error]
 * @property {string} [exception]
 *
 * @typedef {object} Job
 * @property {string} name
 * @property {string} path
 * @property {number} revision
 * @property {string} status
 * @property {string} cron
 * @property {string} zone
 * @property {boolean} paused
 * @property {string} [problem] Why the job needs attention, as a predicate of the job.
 * @property {boolean} late
 * @property {string} [warning]
 * @property {number} [next]
 * @property {number} [retryAt]
 * @property {boolean} hasRetry
 * @property {boolean} canRun
 * @property {boolean} canCancel
 * @property {boolean} writable
 * @property {{ owner: string, started?: number }} [running]
 * @property {Attempt[]} history The recent attempts, newest first.
 *
 * @typedef {object} JobList
 * @property {number} time
 * @property {number} count
 * @property {number} problems
 * @property {number} unreadable
 * @property {number} unexamined
 * @property {number} matching
 * @property {Job[]} jobs
 *
 * @typedef {{ limit: number, search?: string, problems?: boolean, first?: string[] }} JobQuery
 */

const PAUSE_MIN_MS = 1000;
const PAUSE_MAX_MS = 5000;
const TIMEOUT_MS = 30_000;

/** The pause grows with the duration of a request, so that a page with thousands of jobs does not keep its node busy. */
const PAUSE_FACTOR = 10;
const LOADING = 'Loading the jobs.';

export class JobFeed {
    /** @type {JobList} */
    list = { time: 0, count: 0, problems: 0, unreadable: 0, unexamined: 0, matching: 0, jobs: [] };

    /** Why the list is not current, or an empty string. */
    #outdated = LOADING;
    /** @type {AbortController | null} */
    #polling = null;

    /**
     * @param {import('../../api/http.js').Http} http
     * @param {() => JobQuery} query
     * @param {() => void} changed
     */
    constructor(http, query, changed) {
        this.http = http;
        this.query = query;
        this.changed = changed;
    }

    /** @returns {string} A sentence about the jobs that the list may lack, or an empty string if it covers all. */
    get unknown() {
        if (this.#outdated !== '') {
            return this.#outdated;
        }
        const { unreadable, unexamined } = this.list;
        if (unexamined > 0) {
            return `The node did not examine ${plural(unexamined, 'further job')}; "doozer jobs" lists all.`;
        }
        return unreadable > 0 ? `The state of ${plural(unreadable, 'job')} cannot be read; "doozer jobs" has the details.` : '';
    }

    start() {
        if (this.#polling === null) {
            this.#outdated = LOADING;
            this.changed();
        }
        this.#restart();
    }

    stop() {
        this.#polling?.abort();
        this.#polling = null;
    }

    /** Discards the request in flight, whose reply may precede a command or a change of the query, and asks again. */
    refresh() {
        if (this.#polling !== null) {
            this.#restart();
        }
    }

    #restart() {
        this.stop();
        this.#polling = new AbortController();
        void this.#poll(this.#polling.signal);
    }

    /** @param {AbortSignal} signal */
    async #poll(signal) {
        while (!signal.aborted) {
            const began = performance.now();
            if (!document.hidden) {
                await this.#load(signal);
            }
            const pause = Math.min(Math.max(PAUSE_FACTOR * (performance.now() - began), PAUSE_MIN_MS), PAUSE_MAX_MS);
            await new Promise((resolve) => {
                setTimeout(resolve, pause);
            });
        }
    }

    /** @param {AbortSignal} signal */
    async #load(signal) {
        const { limit, search = '', problems = false, first = [] } = this.query();
        const parameters = new URLSearchParams({ limit: String(limit), search, problems: String(problems) });

        // A node without a quorum has an old state, in which healthy jobs would seem late.
        parameters.set('fresh', 'true');
        first.forEach((name) => parameters.append('first', name));
        try {
            const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
            this.list = await this.http.get(`/api/jobs?${parameters}`, {}, deadline);
            this.#outdated = '';
        } catch (error) {
            if (signal.aborted) {
                return;
            }

            // No failure may stop the polling, such as a broken body or a proxy's page in place of the JSON.
            const cause = error instanceof Error ? error.message : String(error);
            this.#outdated = `The state of the jobs is unknown (${cause}). Retrying.`;
        }
        this.changed();
    }
}
