// @ts-check
// The feed has only the first 100 locks, so the node applies the filter. At most one request is in flight.

import { ApiError } from '../../api/http.js';

/** @typedef {import('../../types.js').LocksFrame} LocksFrame */

export class LockSearch {
    #isLoading = false;

    /**
     * @param {import('../../api/http.js').Http} http
     * @param {import('../../lib/list-filter.js').ListFilter} filter
     * @param {(frame: LocksFrame) => void} found
     * @param {(message: string) => void} failed
     */
    constructor(http, filter, found, failed) {
        this.http = http;
        this.filter = filter;
        this.found = found;
        this.failed = failed;
    }

    /** @returns {Promise<void>} */
    async refresh() {
        if (this.#isLoading) {
            return;
        }
        this.#isLoading = true;
        try {
            await this.#load();
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            this.failed(error.message);
        } finally {
            this.#isLoading = false;
        }
    }

    /**
     * Repeats the request if the user has changed the filter meanwhile.
     * @returns {Promise<void>}
     */
    async #load() {
        while (this.filter.isActive) {
            const { search, onlyProblems } = this.filter;
            const frame = await this.http.get('/api/locks', { search, problems: String(onlyProblems) });
            if (search === this.filter.search && onlyProblems === this.filter.onlyProblems) {
                this.found(frame);
                return;
            }
        }
    }
}
