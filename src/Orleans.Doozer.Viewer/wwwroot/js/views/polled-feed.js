// @ts-check
// Polls one of the node's reports while a view shows it, and knows whether the last reply is current.

const PAUSE_MIN_MS = 1000;
const PAUSE_MAX_MS = 5000;
const TIMEOUT_MS = 30_000;

/** The pause grows with the duration of a request, so that a page with a large report does not keep its node busy. */
const PAUSE_FACTOR = 10;

/**
 * @template T
 * @typedef {object} Source
 * @property {string} subject What the report lists, such as "jobs".
 * @property {string} route
 * @property {() => URLSearchParams} parameters
 * @property {T} empty The report until the first reply.
 * @property {(report: T) => number} [pauseAfter] The shortest pause after a report, in milliseconds.
 */

/** @template T */
export class PolledFeed {
    /** @type {AbortController | null} */
    #polling = null;
    #source;

    /**
     * @param {import('../api/http.js').Http} http
     * @param {Source<T>} source
     * @param {() => void} changed
     */
    constructor(http, source, changed) {
        this.http = http;
        this.#source = source;
        this.changed = changed;
        this.list = source.empty;

        /** Why the list is not current, or an empty string. */
        this.outdated = this.#loading;
    }

    get #loading() {
        return `Loading the ${this.#source.subject}.`;
    }

    start() {
        if (this.#polling === null) {
            this.outdated = this.#loading;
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
            const proportional = Math.min(PAUSE_FACTOR * (performance.now() - began), PAUSE_MAX_MS);
            const pause = Math.max(proportional, PAUSE_MIN_MS, this.#source.pauseAfter?.(this.list) ?? 0);
            await new Promise((resolve) => {
                setTimeout(resolve, pause);
            });
        }
    }

    /** @param {AbortSignal} signal */
    async #load(signal) {
        const { subject, route } = this.#source;
        const parameters = this.#source.parameters();

        // A node without a quorum has an old state, in which healthy jobs and streams would seem late.
        parameters.set('fresh', 'true');
        try {
            const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
            this.list = await this.http.get(`${route}?${parameters}`, {}, deadline);
            this.outdated = '';
        } catch (error) {
            if (signal.aborted) {
                return;
            }

            // No failure may stop the polling, such as a broken body or a proxy's page in place of the JSON.
            const cause = error instanceof Error ? error.message : String(error);
            this.outdated = `The state of the ${subject} is unknown (${cause}). Retrying.`;
        }
        this.changed();
    }
}
