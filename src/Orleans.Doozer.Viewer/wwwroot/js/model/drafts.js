// @ts-check
// What somebody typed and has not saved: kept for as long as this browser tab is open, also over a reload. It never leaves the browser.

import { storePrefix } from '../lib/store.js';

const ALL_STORES = 'doozer-drafts';
const KEY = ALL_STORES + storePrefix;
const OWNER = `${ALL_STORES}-owner`;

/** @typedef {{ revision: number, text: string, lineEnd?: string }} Draft `revision`: what it replaces */

export class Drafts {
    /** @type {Map<string, Draft>} */
    #drafts = new Map();
    /** Whether the browser took the last change; it keeps some megabytes only. */
    #isKept = true;
    #isOpen = false;

    constructor() {
        addEventListener('beforeunload', (event) => {
            if (!this.#isKept && this.#drafts.size > 0) {
                event.preventDefault();
            }
        });
    }

    /**
     * Loads the drafts of an identity, and deletes those of any other.
     * @param {string} identity
     */
    open(identity) {
        if (this.#isOpen) {
            return;
        }
        this.#isOpen = true;
        useStorage(() => {
            if (sessionStorage.getItem(OWNER) !== identity) {
                this.clear();
                sessionStorage.setItem(OWNER, identity);
            }
            this.#drafts = new Map(JSON.parse(sessionStorage.getItem(KEY) ?? '[]'));
        });
    }

    /** Forgets the drafts in this page. They stay in the browser until the next sign-in. */
    close() {
        this.#isOpen = false;
        this.#drafts.clear();
    }

    get isEmpty() {
        return this.#drafts.size === 0;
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
        useStorage(() => Object.keys(sessionStorage).filter((key) => key.startsWith(ALL_STORES)).forEach((key) => sessionStorage.removeItem(key)));
    }

    #keep() {
        if (this.#isOpen) {
            this.#isKept = useStorage(() => sessionStorage.setItem(KEY, JSON.stringify([...this.#drafts])));
        }
    }
}

/**
 * Returns false if the browser's storage is disabled or full, or contains what another version wrote.
 * @param {() => void} action
 * @returns {boolean}
 */
function useStorage(action) {
    try {
        action();
        return true;
    } catch (error) {
        if (!(error instanceof SyntaxError || error instanceof DOMException || error instanceof TypeError)) {
            throw error;
        }
        return false;
    }
}
