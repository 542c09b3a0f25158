// @ts-check
// Who is signed in, with which rights, and what this node is.

import { Signal } from '../lib/signal.js';
import { ApiError } from './http.js';

/** @typedef {import('../types.js').Session} Session */

export class SessionState {
    /** @type {Signal<Session | null>} null until the node first answered */
    current = new Signal(/** @type {Session | null} */ (null));
    /** Called in place of publishing a session that has another user or other permissions than the one that loaded the page. */
    onOtherIdentity = () => {};
    /** Called when a user has signed out, in any tab. */
    onSignOut = () => {};
    /** The identity whose data the page holds. @type {string | undefined} */
    #identity;
    /** All tabs share the session's cookie. */
    #tabs = new BroadcastChannel('doozer-session');

    /** @param {import('./http.js').Http} http */
    constructor(http) {
        this.http = http;
        // A 401 may mean that the process started again, or that 12 hours are over: ask what holds now.
        this.http.onSignIn = () => void this.#lost();
        this.#tabs.onmessage = ({ data }) => (data === 'signOut' ? this.onSignOut() : void this.#lost());
    }

    get access() {
        return this.current.value?.access ?? 'none';
    }

    get canWrite() {
        return this.access === 'write';
    }

    /** Asks the node again. Throws an ApiError when it does not answer. */
    async refresh() {
        return this.#take(await this.http.get('/api/session'));
    }

    /** @param {string} secret */
    async signIn(secret) {
        const session = await this.#change('POST', { secret });
        this.#tabs.postMessage('signIn');
        return this.#take(session);
    }

    async signOut() {
        await this.#change('DELETE');
        this.#tabs.postMessage('signOut');
        this.onSignOut();
    }

    /** @param {'POST' | 'DELETE'} method @param {object} [body] @returns {Promise<Session>} */
    async #change(method, body) {
        // The CSRF token belongs to the session, which may have expired or changed since the page last asked.
        this.http.csrf = (await this.http.get('/api/session')).csrf;
        return this.http.change(method, '/api/session', {}, body);
    }

    /** @param {Session} session */
    #take(session) {
        const { identity = this.#identity } = session;
        if (this.#identity !== undefined && identity !== this.#identity) {
            this.onOtherIdentity();
            return session;
        }
        if (session.access !== 'none') {
            this.#identity = identity;
        }
        this.http.csrf = session.csrf;
        this.current.value = session;
        return session;
    }

    async #lost() {
        try {
            await this.refresh();
        } catch (error) {
            // Not answered: the websocket notices that as well, and asks again.
            if (!(error instanceof ApiError)) {
                throw error;
            }
        }
    }
}
