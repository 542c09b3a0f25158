// @ts-check
// Polls the node for its report of the jobs. A watch would not suffice, because a job becomes late without a change in the store.

import { plural } from '../../lib/format.js';
import { PolledFeed } from '../polled-feed.js';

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
 * @property {number} [heldRetryAt]
 * @property {number} [run] Identifies the run that a cancellation would take.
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

/** @extends {PolledFeed<JobList>} */
export class JobFeed extends PolledFeed {
    /**
     * @param {import('../../api/http.js').Http} http
     * @param {() => JobQuery} query
     * @param {() => void} changed
     */
    constructor(http, query, changed) {
        const empty = { time: 0, count: 0, problems: 0, unreadable: 0, unexamined: 0, matching: 0, jobs: [] };
        super(http, { subject: 'jobs', route: '/api/jobs', empty, parameters: () => toParameters(query()) }, changed);
    }

    /** @returns {string} A sentence about the jobs that the list may lack, or an empty string if it covers all. */
    get unknown() {
        if (this.outdated !== '') {
            return this.outdated;
        }
        const { unreadable, unexamined } = this.list;
        if (unexamined > 0) {
            return `The node did not examine ${plural(unexamined, 'further job')}; "doozer jobs" lists all.`;
        }
        return unreadable > 0 ? `The state of ${plural(unreadable, 'job')} cannot be read; "doozer jobs" has the details.` : '';
    }
}

/**
 * @param {JobQuery} query
 * @returns {URLSearchParams}
 */
function toParameters({ limit, search = '', problems = false, first = [] }) {
    const parameters = new URLSearchParams({ limit: String(limit), search, problems: String(problems) });
    first.forEach((name) => parameters.append('first', name));
    return parameters;
}
