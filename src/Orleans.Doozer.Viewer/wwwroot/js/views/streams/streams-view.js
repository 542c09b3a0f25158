// @ts-check
// The page for streams: their list, or the batches of the stream that the address names.

import { fill, h, set } from '../../lib/dom.js';
import { BatchList } from './batch-list.js';
import { StreamList } from './stream-list.js';

/** @typedef {import('../../main.js').App} App */

class StreamsView {
    title = 'Streams';
    /** @type {StreamList | BatchList | null} */
    #shown = null;
    /** How far the list was scrolled when the user opened a stream. */
    #listTop = 0;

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
        part.filter.restore();
        if (stream !== null) {
            this.batches.select({ service: query.get('service') ?? '', provider: query.get('provider') ?? '', stream });
            set(this.batches.back, 'href', this.streams.filter.addTo('/streams'));
        }
        if (part !== this.#shown) {
            this.#switchTo(part);
        }
        part.feed.start();
    }

    /** @param {StreamList | BatchList} part */
    #switchTo(part) {
        // Both parts scroll in the stage, which forgets the list's position when the shorter page replaces it.
        const stage = /** @type {HTMLElement} */ (this.element.parentElement);
        const isReturn = this.#shown === this.batches;
        if (!isReturn) {
            this.#listTop = this.#shown === null ? 0 : stage.scrollTop;
        }
        this.hide();
        this.#shown = part;
        fill(this.element, part.element);
        stage.scrollTop = isReturn ? this.#listTop : 0;
    }

    hide() {
        this.#shown?.feed.stop();
        this.#shown?.repairs.clear();
        this.#shown = null;
    }
}

/** @param {App} app */
export const create = (app) => new StreamsView(app);
