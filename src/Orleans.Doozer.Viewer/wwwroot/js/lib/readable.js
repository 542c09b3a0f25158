// @ts-check
// Shows the names that DoozerPath.Escape has produced, such as cart%2Fk7, as the text that they stand for.

import { h } from './dom.js';
import { visibleName } from './visible.js';

// The node's PathText.cs repeats these rules, so that a filter finds what is displayed.

/** A name that was too long ends with a hash. */
const SHORTENED = /^(.*)%~(.{8}).{56}$/;

/** The length of one character's escapes, at most. */
const ESCAPES_MAX = 12;

/** An escape that DoozerPath.Escape never writes: one in lowercase, or one of a character that a name may contain. */
const FOREIGN_ESCAPE = /%(?:[a-f].|.[a-f]|2[B-E]|3[0-9AD]|4.|5[0-9AF]|6[1-9A-F]|7[0-9AE])/;

/**
 * Returns the text whose escaped form is the name, or null if there is none. Otherwise, two names could have the same text.
 * @param {string} name
 * @returns {string | null}
 */
function unescapeName(name) {
    if (FOREIGN_ESCAPE.test(name)) {
        return null;
    }
    try {
        return decodeURIComponent(name);
    } catch (error) {
        if (error instanceof URIError) {
            return null;
        }
        throw error;
    }
}

/**
 * @param {string} name
 * @returns {string}
 */
function display(name) {
    const shortened = SHORTENED.exec(name);
    if (!shortened) {
        return unescapeName(name) ?? name;
    }

    // The start of a shortened name can end inside a character's escapes.
    const [, start, hash] = shortened;
    for (let end = start.length; end >= Math.max(0, start.length - ESCAPES_MAX); end--) {
        const text = unescapeName(start.slice(0, end));
        if (text !== null) {
            return `${text}…${hash}`;
        }
    }
    return name;
}

/** @param {string} name */
function renderName(name) {
    const text = display(name);
    return text === name ? visibleName(name) : h('span', { class: 'unescaped' }, visibleName(text));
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
