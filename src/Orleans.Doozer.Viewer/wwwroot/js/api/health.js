// @ts-check
// How the cluster stands, as the nodes say once a second: for the header and for every view that shows it.

import { Signal } from '../lib/signal.js';

/** @typedef {import('../types.js').ClusterFrame} ClusterFrame */

/** A node that stands still sends nothing, and its connection looks sound for a while. */
const SILENCE_MS = 3000;

export class Health {
    /** @type {Signal<ClusterFrame | null>} null until the first word */
    current = new Signal(/** @type {ClusterFrame | null} */ (null));
    /** Whether this page's node has said nothing for too long. */
    silent = new Signal(false);
    #heard = 0;

    /** @param {import('./live.js').Live} live @param {import('./session.js').SessionState} session */
    constructor(live, session) {
        live.socket.heartbeat.follow((heartbeat) => {
            live.http.stale.value = heartbeat?.state === 'stale';
        });
        live.feed('cluster', (frame) => {
            this.#heard = performance.now();
            this.silent.value = false;
            this.current.value = frame;
        });
        setInterval(() => {
            // An access token may not receive this feed, so its silence means nothing.
            if (session.current.value?.feeds?.includes('cluster') === false) {
                this.#heard = 0;
                this.current.value = null;
            }
            // A page in the background hears less often.
            this.silent.value = !document.hidden && this.#heard > 0 && performance.now() - this.#heard > SILENCE_MS;
        }, 500);
    }
}
