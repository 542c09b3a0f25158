// @ts-check
// Polls the node for its reports of the streams. A watch would not suffice, because an event becomes late without a change.

import { PolledFeed } from '../polled-feed.js';

/**
 * @typedef {{ service: string, provider: string }} ProviderName
 * @typedef {ProviderName & { stream: string }} StreamName
 * @typedef {ProviderName & { backlog: number, failed: number, age?: number, problem?: string, writable: boolean }} Provider
 *
 * @typedef {object} Failure
 * @property {string} cause
 * @property {string} reason
 * @property {string} [subscriber]
 * @property {number} attempts
 * @property {boolean} unanswered Whether the subscriber may still be running.
 * @property {string} [stackTrace]
 *
 * @typedef {object} Stream
 * @property {string} service
 * @property {string} provider
 * @property {string} stream
 * @property {string} status
 * @property {number} backlog
 * @property {number} failed
 * @property {number} [age]
 * @property {number} scheduled The number of scheduled batches that have not entered the queue.
 * @property {number} overdue
 * @property {number} [nextDue]
 * @property {number} [failedAt] When its newest failed batch has failed.
 * @property {string} [blockedBy]
 * @property {Failure} [waitsFor] Why the stream is blocked, if no batch is known to block it.
 * @property {string} [subscriber]
 * @property {string} [lastError]
 * @property {boolean} encrypted
 *
 * @typedef {object} Batch
 * @property {string} id
 * @property {string} path
 * @property {string} state
 * @property {number} [published] Absent for a failed batch without a readable record.
 * @property {number} [failedAt]
 * @property {number} [due] When a scheduled batch enters its queue.
 * @property {string} [name] The name of a timeout, unless it is encrypted.
 * @property {string} [grain] The grain that has scheduled it under that name.
 * @property {number} bytes
 * @property {string} [record] The path of its newest record.
 * @property {Failure} [failure]
 *
 * @typedef {object} StreamList
 * @property {number} at
 * @property {number} time
 * @property {number} providerCount
 * @property {Provider[]} providers
 * @property {string} retryWarning
 * @property {number} count
 * @property {number} problems
 * @property {number} examined
 * @property {number} unexamined
 * @property {number} encrypted The number of batches that a search cannot cover.
 * @property {number} matching
 * @property {Stream[]} streams
 *
 * @typedef {object} BatchList
 * @property {number} at
 * @property {number} time
 * @property {boolean} writable
 * @property {string} retryWarning
 * @property {Stream} [stream] Absent if the stream has no batches.
 * @property {number} examined
 * @property {number} unexamined
 * @property {number} encrypted The number of the provider's batches whose stream is unknown.
 * @property {number} matching
 * @property {Batch[]} batches
 *
 * @typedef {import('../../api/http.js').Http} Http
 * @typedef {import('../../lib/list-filter.js').ListFilter} ListFilter
 */

/** The highest limit that the node accepts. */
export const ENTRIES_MAX = 1000;

/** A list makes the node read every batch, so a backlog of 100,000 is requested only every 10 s. */
const BATCHES_PER_MS = 10;
const PAUSE_MAX_MS = 10_000;

/**
 * @param {Http} http
 * @param {ListFilter} filter
 * @param {() => void} changed
 * @returns {PolledFeed<StreamList>}
 */
export function createStreamFeed(http, filter, changed) {
    /** @type {StreamList} */
    const empty = {
        at: 0, time: 0, providerCount: 0, providers: [], retryWarning: '', count: 0, problems: 0, examined: 0, unexamined: 0,
        encrypted: 0, matching: 0, streams: [],
    };
    return new PolledFeed(http, {
        subject: 'streams',
        route: '/api/streams',
        empty,
        parameters: () => toParameters(filter, {}),
        pauseAfter: ({ examined }) => pauseFor(examined),
    }, changed);
}

/**
 * @param {Http} http
 * @param {StreamName} name
 * @param {ListFilter} filter
 * @param {() => void} changed
 * @returns {PolledFeed<BatchList>}
 */
export function createBatchFeed(http, name, filter, changed) {
    /** @type {BatchList} */
    const empty = {
        at: 0, time: 0, writable: false, retryWarning: '', examined: 0, unexamined: 0, encrypted: 0, matching: 0, batches: [],
    };
    return new PolledFeed(http, {
        subject: 'batches',
        route: '/api/stream',
        empty,
        parameters: () => toParameters(filter, name),
        pauseAfter: ({ examined }) => pauseFor(examined),
    }, changed);
}

/**
 * @param {number} batches
 * @returns {number}
 */
const pauseFor = (batches) => Math.min(batches / BATCHES_PER_MS, PAUSE_MAX_MS);

/**
 * @param {ListFilter} filter
 * @param {Record<string, string>} selection
 * @returns {URLSearchParams}
 */
function toParameters({ limit, search, onlyProblems }, selection) {
    const count = Math.min(limit, ENTRIES_MAX);
    return new URLSearchParams({ ...selection, limit: String(count), search, problems: String(onlyProblems) });
}
