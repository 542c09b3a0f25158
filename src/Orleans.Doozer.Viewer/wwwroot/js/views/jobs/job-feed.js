// @ts-check
// The jobs as they are now, for as long as somebody looks.

import { findAll } from '../../api/find-all.js';
import { ApiError, isAborted } from '../../api/http.js';
import { plural } from '../../lib/format.js';
import { GLOB, JobModel } from './job-model.js';

/** The longest value that the API returns as JSON. */
const VALUE_BYTES = 65_536;
const RELOAD_PAUSE_MS = 5000;
const LOADING = 'Loading the jobs.';

export class JobFeed {
    model = new JobModel();
    /** Whether the store has more jobs than the page reads. */
    #isPartial = false;
    /** Why the model is not current, or an empty string. */
    #outdated = LOADING;
    #unwatch = () => {};
    #on = false;
    #loading = new AbortController();

    /** @param {import('../../main.js').App} app @param {string} name @param {() => void} changed @param {(problem: string) => void} tell */
    constructor(app, name, changed, tell) {
        this.app = app;
        this.name = name;
        this.changed = changed;
        this.tell = tell;
        app.live.whenBack(() => {
            if (this.#on) {
                void this.#begin();
            }
        });
    }

    /** @returns {string} A sentence about the jobs that the model may lack, or an empty string if it has all. */
    get unknown() {
        if (this.#outdated !== '') {
            return this.#outdated;
        }
        if (this.#isPartial) {
            return 'The store has further jobs, whose state is unknown.';
        }
        const { size } = this.model.unreadable;
        return size > 0 ? `The state of ${plural(size, 'job')} cannot be read; "doozer jobs" has the details.` : '';
    }

    start() {
        if (!this.#on) {
            this.#on = true;
            this.#outdated = LOADING;
            this.changed();
            void this.#begin();
        }
    }

    stop() {
        this.#on = false;
        this.#loading.abort();
        this.#unwatch();
    }

    async #begin() {
        this.#loading.abort();
        this.#loading = new AbortController();
        this.#unwatch();
        await this.#read(async () => {
            const { at, files, more } = await findAll(this.app.http, { glob: GLOB, valueBytes: VALUE_BYTES }, this.#loading.signal);
            if (!this.#on) {
                return;
            }
            this.model.clear();
            this.#isPartial = more;
            this.#outdated = '';
            files.forEach(({ path, revision, value }) => this.model.take(path, revision, value ?? null));
            this.#unwatch();
            this.#unwatch = this.app.live.watch(this.name, { glob: GLOB, from: at + 1, mode: 'latest' }, {
                events: ({ events }) => void this.#take(events),
                skipped: () => {},
                tooLate: () => this.#reloadLater(LOADING),
                error: (message) => this.#fail(message),
            });
            this.changed();
        });
    }

    /** @param {() => Promise<void>} read */
    async #read(read) {
        try {
            await read();
        } catch (error) {
            if (error instanceof ApiError) {
                this.#fail(error.message);
            } else if (!isAborted(error)) {
                throw error;
            }
        }
    }

    /** @param {string} message */
    #fail(message) {
        this.#reloadLater(`The state of the jobs is unknown (${message}). Retrying.`);
    }

    /**
     * A short history can lose the watch's first revision during every load, so the loads must not follow each other.
     * @param {string} reason
     */
    #reloadLater(reason) {
        this.#outdated = reason;
        this.changed();
        const { signal } = this.#loading;
        setTimeout(() => {
            if (!signal.aborted) {
                void this.#begin();
            }
        }, RELOAD_PAUSE_MS);
    }

    /** @param {any[]} events */
    async #take(events) {
        await this.#read(async () => {
            for (const { path, revision, kind, value, truncated } of events) {
                // What is too long for an event is read from the same revision.
                const text = kind === 'delete' ? null : truncated ? (await this.app.http.get('/api/file', { path, revision })).value : value;
                this.model.take(path, revision, text);
            }
            this.changed();
        });
    }

    /** Tells what the node refuses. @param {() => Promise<unknown>} act */
    async guard(act) {
        try {
            await act();
            this.tell('');
        } catch (error) {
            if (isAborted(error)) {
                return;
            }
            if (!(error instanceof ApiError)) {
                throw error;
            }
            this.tell(error.message);
        }
    }
}
