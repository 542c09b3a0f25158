// @ts-check
// Shows the names that DoozerPath.Escape has produced, such as cart%2Fk7, as the text that they stand for.

import { h } from './dom.js';
import { visible } from './visible.js';

/** A name that was too long ends with a hash. Its start can end inside an escape. */
const SHORTENED = /(?:%[0-9A-F]?)?%~([0-9a-f]{8})[0-9a-f]{56}$/;
const ESCAPES = /(?:%[0-9A-F]{2})+/g;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** @param {string} escapes */
function decode(escapes) {
    const text = decoder.decode(Uint8Array.from(escapes.slice(1).split('%'), (digits) => parseInt(digits, 16)));

    // A row has one line, so these characters stay escaped.
    return text.replace(/[\n\t]/g, (character) => encodeURIComponent(character));
}

/** @param {string} name */
function renderName(name) {
    const text = name.replace(SHORTENED, '…$1').replace(ESCAPES, decode);
    return text === name ? visible(name) : h('span', { class: 'unescaped' }, visible(text));
}

/**
 * Renders a path or a name. An unescaped name is marked, because its slashes separate no directories.
 * @param {string} path
 * @returns {DocumentFragment}
 */
export function readable(path) {
    const fragment = document.createDocumentFragment();
    fragment.append(...path.split(/(\/)/).map(renderName));
    return fragment;
}
