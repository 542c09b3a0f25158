// @ts-check
// Previews the content of a compressed value from the bytes that a list already has, without another request.

import { textUnlessBinary } from './binary.js';
import { decompress } from './compression.js';
import { createPreview } from './preview.js';
import { headOf, isCompressed } from './value-format.js';

/** @typedef {import('./preview.js').Preview} Preview */

const PREVIEW_BYTES = 1024;

/**
 * Lists redraw their rows often, and a revealed secret is remembered by the identity of its preview.
 * @type {WeakMap<Preview, Promise<Preview>>}
 */
const cache = new WeakMap();

/**
 * Creates a preview, and replaces the label of a compressed value with the start of its text once that is decoded.
 * The caller must give the element a parent at once.
 * @param {string} path
 * @param {Preview} stored
 * @param {(path: string, preview: Preview) => HTMLElement} render
 * @returns {HTMLElement}
 */
export function createDecodedPreview(path, stored, render = createPreview) {
    const element = render(path, stored);
    if (isCompressed(stored)) {
        const decoded = cache.get(stored) ?? decodeStart(stored);
        cache.set(stored, decoded);
        void decoded.then((preview) => element.replaceWith(render(path, preview)));
    }
    return element;
}

/**
 * @param {Preview} stored
 * @returns {Promise<Preview>} The stored preview itself, if its bytes yield no text.
 */
async function decodeStart(stored) {
    const { status, bytes } = await decompress(headOf(stored), PREVIEW_BYTES);
    const truncated = status !== 'complete';
    const value = textUnlessBinary(bytes, truncated);
    return value ? { encoding: 'text', value, truncated } : stored;
}
