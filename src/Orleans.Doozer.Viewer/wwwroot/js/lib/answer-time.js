// @ts-check
// Shows when an answer that does not follow its data was read, with a button that reads it again.

import { fill, h } from './dom.js';
import { integer, moment } from './format.js';

export class AnswerTime {
    #text = h('span', { class: 'quiet' });

    /** @param {() => void} refresh */
    constructor(refresh) {
        this.element = h('p', { class: 'answer-time', 'data-testid': 'answer-time' }, this.#text,
            h('button', { type: 'button', class: 'button small', on: { click: () => refresh() } }, 'Refresh'));
    }

    /** @param {number} revision The store's revision in the answer that has just arrived. */
    show(revision) {
        fill(this.#text, `As of revision ${integer(revision)}, read at ${moment(Date.now())}`);
        this.element.hidden = false;
    }

    /** Removes the time of an answer that is no longer shown. The button stays, and so keeps the focus. */
    clear() {
        fill(this.#text);
    }

    hide() {
        this.clear();
        this.element.hidden = true;
    }
}
