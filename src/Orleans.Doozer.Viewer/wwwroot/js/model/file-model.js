// @ts-check
// One path, looked at live or as of a revision: the file, or the directory, or nothing there.

import { ApiError, isAborted } from '../api/http.js';

/**
 * @typedef {import('../types.js').FileAnswer} FileAnswer
 * @typedef {import('../types.js').StoreEvent} StoreEvent
 *
 * @typedef {{ kind: 'loading' } | { kind: 'file', file: FileAnswer } | { kind: 'directory', count: number }
 *     | { kind: 'missing' } | { kind: 'problem', message: string }} Content
 */

/** A file that changes all the time is loaded again at most this often. */
const RELOAD_MS = 250;

export class FileModel {
    path = '';
    /** @type {number | null} null: live */
    revision = null;
    /** @type {Content} */
    content = { kind: 'loading' };
    onChange = () => {};
    #abort = new AbortController();
    #unwatch = () => {};
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #reload;
    #loadedAt = 0;
    /** Counts the loads, so that a slow answer does not replace a later one. */
    #loads = 0;
    #shownLoad = 0;
    /** The store's revision when a directory or a missing path was last checked. @type {number | undefined} */
    #checked;

    /**
     * @param {import('../api/http.js').Http} http
     * @param {import('../api/live.js').Live} live
     */
    constructor(http, live) {
        this.http = http;
        this.live = live;
        live.whenBack(() => {
            if (this.content.kind === 'problem' && this.path !== '') {
                const { path, revision: at } = this;
                this.path = '';
                void this.open(path, at);
            }
        });
        // A path's own watch reports no changes below it, which create, fill and delete a directory.
        live.status.follow(({ revision }) => {
            const mayBeDirectory = this.content.kind === 'directory' || this.content.kind === 'missing';
            if (mayBeDirectory && this.path !== '' && this.revision === null && revision !== this.#checked) {
                this.#checked = revision;
                void this.#checkDirectory();
            }
        });
    }

    /** @param {string} path @param {number | null} revision @param {boolean} isDirectory what the caller believes it to be */
    async open(path, revision, isDirectory = false) {
        if (path === this.path && revision === this.revision) {
            return;
        }
        this.close();
        this.path = path;
        this.revision = revision;
        this.#checked = undefined;
        this.#set({ kind: 'loading' }, ++this.#loads);
        const { signal } = this.#abort;
        const at = await (isDirectory ? this.#loadDirectory(signal, ++this.#loads) : this.#load(signal));
        if (revision === null && at !== null && !signal.aborted) {
            this.#follow(at + 1);
        }
    }

    close() {
        clearTimeout(this.#reload);
        this.#reload = undefined;
        this.#abort.abort();
        this.#abort = new AbortController();
        this.#unwatch();
        this.#unwatch = () => {};
        this.path = '';
    }

    /** Loads it again, for example after one's own change. */
    async refresh() {
        if (this.path !== '') {
            await this.#load(this.#abort.signal);
        }
    }

    /** @param {number} from */
    #follow(from) {
        this.#unwatch = this.live.watch('file', { glob: this.path, from, mode: 'latest' }, {
            events: (frame) => frame.events.forEach((event) => this.#take(event)),
            tooLate: ({ revision }) => {
                void this.refresh();
                this.#follow(revision + 1);
            },
        });
    }

    /** @param {StoreEvent} event */
    #take(event) {
        // An event has neither a long value, nor the file's lease, nor the permission to write it.
        if (this.content.kind === 'file' && this.content.file.revision >= event.revision) {
            return;
        }
        this.#reload ??= setTimeout(() => {
            this.#reload = undefined;
            this.#loadedAt = performance.now();
            void this.refresh();
        }, this.#loadedAt + RELOAD_MS - performance.now());
    }

    async #checkDirectory() {
        const load = ++this.#loads;
        try {
            const { count } = await this.http.get('/api/tree', { path: this.path, limit: 1 }, this.#abort.signal);
            this.#set({ kind: 'directory', count }, load);
        } catch (error) {
            if (!(error instanceof ApiError || isAborted(error))) {
                throw error;
            }
            if (!(error instanceof ApiError && error.status === 404)) {
                // The next heartbeat repeats the check, and the header reports a node that sends none.
                this.#checked = undefined;
            } else if (this.content.kind === 'directory') {
                await this.refresh();
            }
        }
    }

    /** @param {AbortSignal} signal @returns {Promise<number | null>} the revision of the store that was read; null: not known */
    async #load(signal) {
        const { path, revision } = this;
        const load = ++this.#loads;
        try {
            const file = await this.http.get('/api/file', { path, revision }, signal);
            this.#set({ kind: 'file', file }, load);
            return file.at;
        } catch (error) {
            if (isAborted(error)) {
                return null;
            }
            if (error instanceof ApiError && (error.status === 404 || error.code === 'token')) {
                // An access token may list a directory that leads to its files, although it may not read that path.
                return this.#loadDirectory(signal, load, error.code === 'token' ? error : undefined);
            }
            this.#set({ kind: 'problem', message: error instanceof Error ? error.message : String(error) }, load);
            return null;
        }
    }

    /** @param {AbortSignal} signal @param {number} load @param {ApiError} [denial] that of the file @returns {Promise<number | null>} */
    async #loadDirectory(signal, load, denial) {
        const { path, revision } = this;
        try {
            const directory = await this.http.get('/api/tree', { path, limit: 1, revision }, signal);
            this.#set({ kind: 'directory', count: directory.count }, load);
            return directory.at;
        } catch (error) {
            if (isAborted(error)) {
                return null;
            }
            const gone = error instanceof ApiError && error.status === 404;
            const cause = error instanceof ApiError && error.code === 'token' ? denial ?? error : error;
            this.#set(gone ? { kind: 'missing' } : { kind: 'problem', message: cause instanceof Error ? cause.message : String(cause) }, load);
            return gone ? this.live.status.value.revision ?? null : null;
        }
    }

    /** @param {Content} content @param {number} load */
    #set(content, load) {
        if (load < this.#shownLoad) {
            return;
        }
        this.#shownLoad = load;
        if (content.kind === 'directory' && this.content.kind === 'directory' && content.count === this.content.count) {
            return;
        }
        this.content = content;
        this.onChange();
    }
}
