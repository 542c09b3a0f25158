// @ts-check
// How the cluster stands, as the nodes say once a second, and whether the page is current: for the header and for every view.

import { Signal } from '../lib/signal.js';

/** @typedef {import('../types.js').ClusterFrame} ClusterFrame */

/** A node that stands still sends nothing, and its connection looks sound for a while. */
const SILENCE_MS = 3000;

export class Health {
    /** @type {Signal<ClusterFrame | null>} null until the first word, and while the node is silent */
    current = new Signal(/** @type {ClusterFrame | null} */ (null));
    /** Whether this page's node has said nothing for too long. */
    silent = new Signal(false);
    /** Why the store's data on this page may be out of date, as a clause. It is empty while the data is current. */
    outdated = new Signal('');
    /** The nodes of the last frame, whose web UIs are needed most when this node is silent. @type {ClusterFrame['nodes']} */
    lastNodes = [];
    #heard = 0;

    /** @param {import('./live.js').Live} live @param {import('./session.js').SessionState} session */
    constructor(live, session) {
        // An access token may not receive the cluster's feed, so its silence means nothing.
        const lacksFeed = () => session.current.value?.feeds?.includes('cluster') === false;
        live.socket.heartbeat.follow((heartbeat) => {
            live.http.stale.value = heartbeat?.state === 'stale';
            if (heartbeat !== null && lacksFeed()) {
                this.#hear(null);
            }
        });
        live.feed('cluster', (frame) => this.#hear(frame));
        const judge = () => {
            if (this.silent.value) {
                this.outdated.value = 'this node is not responding';
            } else {
                this.outdated.value = live.http.stale.value ? 'this node reaches no quorum' : '';
            }
        };
        this.silent.follow(judge);
        live.http.stale.follow(judge);
        setInterval(() => {
            // A page in the background hears less often.
            if (!document.hidden && this.#heard > 0 && performance.now() - this.#heard > SILENCE_MS) {
                this.silent.value = true;
                this.current.value = null;
            }
        }, 500);
    }

    /** @param {ClusterFrame | null} frame */
    #hear(frame) {
        this.#heard = performance.now();
        this.lastNodes = frame?.nodes ?? [];
        this.current.value = frame;
        this.silent.value = false;
    }
}
