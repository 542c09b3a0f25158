// @ts-check
// A view's verdict on the store's data. While that data may be out of date, the reason takes the verdict's place.

import { fill, h } from '../lib/dom.js';

/** @typedef {import('../lib/dom.js').Child} Child */

export class Summary {
    /** @type {Child[]} */
    #verdict = [];

    /**
     * @param {import('../api/health.js').Health} health
     * @param {import('../lib/dom.js').Properties} properties
     */
    constructor(health, properties) {
        this.health = health;
        this.element = h('p', properties);
        health.outdated.follow(() => this.#draw());
    }

    /** @param {...Child} verdict */
    show(...verdict) {
        this.#verdict = verdict;
        this.#draw();
    }

    #draw() {
        const reason = this.health.outdated.value;
        if (reason === '') {
            fill(this.element, ...this.#verdict);
        } else {
            fill(this.element, h('strong', { class: 'unknown' }, describeUnknown(reason)), ' Anything below may be out of date.');
        }
    }
}

/**
 * @param {string} reason
 * @returns {string}
 */
export const describeUnknown = (reason) => `The current state is unknown, because ${reason}.`;
