// @ts-check
// Draws a part of a polled page only when its data has changed, so that the user's selection and focus survive.

import { fill } from '../lib/dom.js';

/** @type {WeakMap<Element, string>} */
const drawn = new WeakMap();

/**
 * @param {Element} element
 * @param {unknown[]} data Everything on which the content depends.
 * @param {() => import('../lib/dom.js').Child[]} create
 */
export function redraw(element, data, create) {
    const key = JSON.stringify(data);
    if (drawn.get(element) !== key) {
        drawn.set(element, key);
        fill(element, ...create());
    }
}
