// @ts-check
// What somebody typed and has not saved: kept for as long as this browser tab is open, also over a reload. It never leaves the browser.

import { useStorage } from '../lib/storage.js';
import { matchesGlob } from '../lib/paths.js';
import { storePrefix } from '../lib/store.js';

const ALL_STORES = 'doozer-drafts';
const KEY = ALL_STORES + storePrefix;
const OWNER = `${ALL_STORES}-owner`;

/**
 * @typedef {object} Draft
 * @property {number} revision The revision that it replaces.
 * @property {string} text
 * @property {string} [lineEnd]
 * @property {boolean} [ephemeral] Whether that revision was ephemeral, which cannot be read after it has expired.
 * @property {string[]} [unconfirmed] The texts of the saves whose replies were lost.
 */

export class Drafts {
    /** @type {Map<string, Draft>} */
    #drafts = new Map();
    /** Whether the browser took the last change; it keeps some megabytes only. */
    #isKept = true;
    /** The user whose drafts are loaded. @type {string | undefined} */
    #user;

    constructor() {
        addEventListener('beforeunload', (event) => {
            if (!this.#isKept && this.#drafts.size > 0) {
                event.preventDefault();
            }
        });
    }

    /**
     * Loads the drafts of a user, and deletes those of any other. A draft contains its file's text, so it is also deleted if the
     * user may not read that file.
     * @param {string} user
     * @param {string[]} readable the globs that the user may read
     */
    open(user, readable) {
        if (this.#user === user) {
            return;
        }
        this.#user = user;
        this.#drafts.clear();
        /** @type {(entry: [string, Draft]) => boolean} */
        const isAllowed = ([key]) => !isFile(key) || readable.some((glob) => matchesGlob(glob, key));
        useStorage(() => {
            if (sessionStorage.getItem(OWNER) !== user) {
                this.clear();
                sessionStorage.setItem(OWNER, user);
            }
            listKeys().forEach((key) => sessionStorage.setItem(key, JSON.stringify(load(key).filter(isAllowed))));
            this.#drafts = new Map(load(KEY));
        });
    }

    /** Forgets the drafts in this page. They stay in the browser until the next sign-in. */
    close() {
        this.#user = undefined;
        this.#drafts.clear();
    }

    /** Whether no store has a draft. */
    get isEmpty() {
        let hasOthers = false;
        useStorage(() => {
            hasOthers = listKeys().some((key) => key !== KEY && load(key).length > 0);
        });
        return this.#drafts.size === 0 && !hasOthers;
    }

    /** The files that have one. */
    get paths() {
        return [...this.#drafts.keys()].filter(isFile);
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
        if (this.#user !== undefined) {
            this.#isKept = useStorage(() => sessionStorage.setItem(KEY, JSON.stringify([...this.#drafts])));
        }
    }
}

/** The draft of a new file has no path as its key. @type {(key: string) => boolean} */
const isFile = (key) => key.startsWith('/');

/** Lists the storage key of each store's drafts. @type {() => string[]} */
const listKeys = () => Object.keys(sessionStorage).filter((key) => key.startsWith(ALL_STORES) && key !== OWNER);

/** @type {(key: string) => [string, Draft][]} */
const load = (key) => JSON.parse(sessionStorage.getItem(key) ?? '[]');
