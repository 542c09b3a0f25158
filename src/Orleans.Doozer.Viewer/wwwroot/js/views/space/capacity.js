// @ts-check
// How full each store is.

import { h } from '../../lib/dom.js';
import { bytes } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';

/** @typedef {{ store: string, resource: string, usedBytes: number, limitBytes: number, percent: number, remedy?: string }} Capacity */

/**
 * @param {Capacity} capacity
 * @returns {string}
 */
export function describeCapacity({ resource, usedBytes, limitBytes, percent }) {
    return `${bytes(usedBytes)} of ${bytes(limitBytes)} (${percent}%), limited by ${resource}`;
}

/**
 * @param {Capacity} capacity
 * @returns {HTMLElement}
 */
export function drawCapacity(capacity) {
    const { store, percent, remedy } = capacity;
    const needsWarning = remedy !== undefined;
    return h('div', { class: 'capacity', 'data-warning': needsWarning },
        h('p', {}, 'Store ', h('strong', {}, visible(store)), ` uses ${describeCapacity(capacity)}.`),
        drawBar(percent),
        needsWarning && h('p', { class: 'notice warning' }, percent >= 100 ? 'Full. ' : 'Nearly full. ', visible(remedy)));
}

/**
 * Draws a bar that illustrates a number in the text beside it.
 * @param {number} percent
 * @returns {HTMLElement}
 */
export function drawBar(percent) {
    const filled = h('div', {});
    filled.style.width = `${Math.min(percent, 100)}%`;
    return h('div', { class: 'space-bar', 'aria-hidden': 'true' }, filled);
}
