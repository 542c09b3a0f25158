// @ts-check
// What somebody typed and has not saved: kept for as long as this browser tab is open, also over a reload. It never leaves the browser.

import { storePrefix } from '../lib/store.js';

const ALL_STORES = 'doozer-drafts';
const KEY = ALL_STORES + storePrefix;

/** @typedef {{ revision: number, text: string }} Draft `revision`: what it replaces */

export class Drafts {
    /** @type {Map<string, Draft>} */
    #drafts = new Map();
    /** Whether the browser took the last change; it keeps some megabytes only. */
    #isKept = true;

    constructor() {
        try {
            this.#drafts = new Map(JSON.parse(sessionStorage.getItem(KEY) ?? '[]'));
        } catch (error) {
            // A browser that keeps nothing for pages, or what another version wrote: then there are none.
            if (!(error instanceof SyntaxError || error instanceof DOMException || error instanceof TypeError)) {
                throw error;
            }
        }
        addEventListener('beforeunload', (event) => {
            if (!this.#isKept && this.#drafts.size > 0) {
                event.preventDefault();
            }
        });
    }

    /** The files that have one. */
    get paths() {
        return [...this.#drafts.keys()].filter((path) => path.startsWith('/'));
    }

    /** @param {string} path */
    get(path) {
        return this.#drafts.get(path);
    }

    /** @param {string} path @param {Draft} draft */
    set(path, draft) {
        this.#drafts.set(path, draft);
        this.#keep();
    }

    /** @param {string} path */
    remove(path) {
        if (this.#drafts.delete(path)) {
            this.#keep();
        }
    }

    clear() {
        this.#drafts.clear();
        this.#keep();
        if (this.#isKept) {
            Object.keys(sessionStorage).filter((key) => key.startsWith(ALL_STORES)).forEach((key) => sessionStorage.removeItem(key));
        }
    }

    #keep() {
        try {
            sessionStorage.setItem(KEY, JSON.stringify([...this.#drafts]));
            this.#isKept = true;
        } catch (error) {
            if (!(error instanceof DOMException)) {
                throw error;
            }
            this.#isKept = false;
        }
    }
}
