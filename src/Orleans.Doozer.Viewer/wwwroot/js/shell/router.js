// @ts-check
// The address bar: each view, path and revision has its address, and links change it without loading the page again.

import { closeDialogs } from '../lib/dialog.js';
import { Signal } from '../lib/signal.js';
import { parseLink } from '../lib/paths.js';
import { useStorage } from '../lib/storage.js';
import { inStore, withoutStore } from '../lib/store.js';
import { pageLink } from './pages.js';

/**
 * @typedef {ReturnType<typeof parseLink>} Route
 *
 * @typedef {object} Visit The state of an entry in the tab's history.
 * @property {string} [owner] The user who was signed in at this address, or else its visitor.
 * @property {string} [concealed] The owner's address, while the entry shows only its page.
 */

const VISITOR = 'doozer-visitor';

export class Router {
    /** @type {Signal<Route>} */
    current = new Signal(parseLink(new URL(location.href)));
    /** Null if nobody is signed in, and undefined until that is known. @type {string | null | undefined} */
    #user;
    /** Stands for whoever uses the tab until the next sign-in. Without the browser's storage, all visitors are one. */
    #visitor = 'visitor';

    constructor() {
        addEventListener('popstate', () => {
            closeDialogs();
            this.#read();
        });
        document.addEventListener('click', (event) => this.#click(event));
    }

    /** @param {string | null} user Null if nobody is signed in. */
    setUser(user) {
        if (user === this.#user) {
            return;
        }
        useStorage(() => {
            const visitor = sessionStorage.getItem(VISITOR) ?? `visitor ${Math.random()}`;
            sessionStorage.setItem(VISITOR, visitor);
            this.#visitor = visitor;
        });
        if (user !== null) {
            // The user takes only the current entry from the visitor, whose other entries then belong to nobody.
            if (history.state?.owner === this.#visitor) {
                history.replaceState({ ...history.state, owner: user }, '');
            }
            useStorage(() => sessionStorage.removeItem(VISITOR));
        }
        this.#user = user;
        this.#read();
    }

    /**
     * @param {string} href
     * @param {{ replace?: boolean }} [how] A replaced address is another state of the same page, such as its search.
     */
    go(href, { replace = false } = {}) {
        const address = inStore(href);
        if (address === currentAddress()) {
            return;
        }
        if (replace) {
            history.replaceState(null, '', address);
        } else {
            closeDialogs();

            // The owner of a concealed address returns to it from the sign-in form.
            const isSignIn = parseLink(new URL(address, location.href)).view === 'signin';
            history.pushState(isSignIn && history.state?.concealed ? history.state : null, '', address);
        }
        this.#read();
    }

    #read() {
        this.#bindToUser();
        this.current.value = parseLink(new URL(location.href));
    }

    /**
     * Shows an address only to the user who visited it, because it has paths and searches. A page cannot delete the entries of
     * the tab's history, so each one is checked when it becomes current.
     */
    #bindToUser() {
        if (this.#user === undefined) {
            return;
        }

        const present = this.#user ?? this.#visitor;

        /** @type {Visit} */
        const { owner = present, concealed } = history.state ?? {};
        const page = inStore(pageLink(parseLink(new URL(location.href)).view));
        if (owner === present) {
            history.replaceState({ ...history.state, owner, concealed: undefined }, '', concealed);
        } else if (this.#user !== null) {
            // The entry changes its owner, because a view can add this user's search to it.
            history.replaceState({ owner: this.#user }, '', page);
        } else if (concealed === undefined) {
            history.replaceState({ owner, concealed: currentAddress() }, '', page);
        }
    }

    /** @param {MouseEvent} event */
    #click(event) {
        const anchor = event.target instanceof Element ? event.target.closest('a') : null;
        const own = anchor && anchor.origin === location.origin && !anchor.target && !anchor.hasAttribute('download')
            && !withoutStore(anchor.pathname).startsWith('/api/') && anchor.getAttribute('href')?.startsWith('/');
        if (own && event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey) {
            event.preventDefault();
            this.go(anchor.pathname + anchor.search);
        }
    }
}

const currentAddress = () => location.pathname + location.search;
