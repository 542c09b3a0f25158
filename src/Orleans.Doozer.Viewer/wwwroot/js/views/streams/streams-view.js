// @ts-check
// The page for streams: their list, or the batches of the stream that the address names.

import { fill, h } from '../../lib/dom.js';
import { BatchList } from './batch-list.js';
import { StreamList } from './stream-list.js';

/** @typedef {import('../../main.js').App} App */

class StreamsView {
    title = 'Streams';
    /** @type {StreamList | BatchList | null} */
    #shown = null;

    element = h('div');

    /** @param {App} app */
    constructor(app) {
        this.streams = new StreamList(app);
        this.batches = new BatchList(app);
        app.health.outdated.follow((reason) => {
            if (reason === '') {
                // A request may still be waiting for the end of the outage.
                this.#shown?.feed.refresh();
            }
        });
    }

    /** @param {import('../../shell/router.js').Route} route */
    show({ query }) {
        const stream = query.get('stream');
        const part = stream === null ? this.streams : this.batches;
        if (stream !== null) {
            this.batches.select({ service: query.get('service') ?? '', provider: query.get('provider') ?? '', stream });
        }
        if (part !== this.#shown) {
            this.hide();
            this.#shown = part;
            fill(this.element, part.element);
        }
        part.feed.start();
    }

    hide() {
        this.#shown?.feed.stop();
        this.#shown?.repairs.clear();
        this.#shown = null;
    }
}

/** @param {App} app */
export const create = (app) => new StreamsView(app);
