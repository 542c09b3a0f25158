// @ts-check
// Text from the store, shown so that it cannot lie: characters that are invisible, that control a terminal, or that turn the
// direction of the text around are written out as their code points. Letters of right-to-left scripts stay what they are; the
// style sheet isolates each line (unicode-bidi), so that they order nothing but themselves.

import { h } from './dom.js';

/** Controls but tab and line end; soft hyphen; Arabic letter mark and other format characters; zero-width space; direction marks,
 * embeddings, overrides and isolates; line separators; invisible operators; byte order mark; interlinear marks; tags; lone surrogates. */
const HIDDEN = new RegExp(
    '[\\u0000-\\u0008\\u000b-\\u001f\\u007f-\\u009f\\u00ad\\u061c\\u070f\\u115f\\u1160\\u17b4\\u17b5\\u180e\\u200b\\u200e\\u200f'
    + '\\u2028-\\u202e\\u2060-\\u206f\\u3164\\ufeff\\uffa0\\ufff9-\\ufffb\\u{e0000}-\\u{e007f}\\p{Surrogate}]+', 'gu');

/** A name has one line, and other kinds of spaces look like the plain one. */
const HIDDEN_IN_NAME = new RegExp(`${HIDDEN.source}|[\\t\\n]|(?! )\\p{Space_Separator}`, 'gu');

/** The spaces that cannot be counted by eye: those at either end of a name, and runs. */
const UNCLEAR_SPACES = /(^ +| +$| {2,})/;

/** @type {Record<number, string>} */
const NAMES = {
    0x00: 'null', 0x07: 'bell', 0x08: 'backspace', 0x0d: 'carriage return', 0x1b: 'escape', 0x7f: 'delete', 0xad: 'soft hyphen',
    0x61c: 'Arabic letter mark', 0x200b: 'zero-width space', 0x200e: 'left-to-right mark', 0x200f: 'right-to-left mark',
    0x2028: 'line separator', 0x2029: 'paragraph separator', 0x202a: 'left-to-right embedding', 0x202b: 'right-to-left embedding',
    0x202c: 'end of embedding', 0x202d: 'left-to-right override', 0x202e: 'right-to-left override', 0x2060: 'word joiner',
    0x2066: 'left-to-right isolate', 0x2067: 'right-to-left isolate', 0x2068: 'first strong isolate', 0x2069: 'end of isolate',
    0xfeff: 'byte order mark',
};

/**
 * The text as nodes: plain runs as text, hidden characters as marked code points.
 * @param {string} text
 * @returns {DocumentFragment}
 */
export function visible(text) {
    const fragment = document.createDocumentFragment();
    let end = 0;
    for (const match of text.matchAll(HIDDEN)) {
        fragment.append(text.slice(end, match.index));
        fragment.append(markHidden(match[0]));
        end = match.index + match[0].length;
    }
    fragment.append(text.slice(end));
    return fragment;
}

/**
 * Renders a name, so that it looks like no other. Unlike in a value, its white space is marked too.
 * @param {string} name
 * @returns {DocumentFragment}
 */
export function visibleName(name) {
    const fragment = document.createDocumentFragment();
    name.split(UNCLEAR_SPACES).forEach((part, index) => {
        // The separators of a split have the odd indexes.
        const isSpaces = index % 2 === 1;
        fragment.append(...[...part].map(isSpaces ? markSpace : renderNameCharacter));
    });
    fragment.normalize();
    return fragment;
}

/**
 * Replaces the code points that a displayed name writes out with their characters, so that a search finds the name.
 * @param {string} text
 * @returns {string}
 */
export function fromVisible(text) {
    return text.replace(/U\+(E00[0-7][0-9A-F]|[0-9A-F]{4})/g, (written, digits) => {
        const character = String.fromCodePoint(parseInt(digits, 16));

        // No stored name has a lone surrogate, and no request can carry one.
        return isHiddenInName(character) && !/\p{Surrogate}/u.test(character) ? character : written;
    });
}

/**
 * The same as `visible` for places that take text only: titles, labels.
 * @param {string} text
 */
export function visibleText(text) {
    return text.replace(HIDDEN, (run) => [...run].map((character) => `[U+${hex(codePoint(character))}]`).join(''));
}

/**
 * How many characters of a text cannot be seen.
 * @param {string} text
 */
export function countHidden(text) {
    let count = 0;
    for (const match of text.matchAll(HIDDEN)) {
        count += [...match[0]].length;
    }
    return count;
}

/** @param {string} run */
function markHidden(run) {
    const points = [...run].map(codePoint);
    return h('span', { class: 'hidden-character', title: points.map(describe).join(', ') },
        points.map((point) => `U+${hex(point)}`).join(' '));
}

/** The mark contains a real space, so that a copy of the name is the name. */
const markSpace = () => h('span', { class: 'marked-space', title: 'space' }, ' ');

/** @param {string} character */
const isHiddenInName = (character) => character.search(HIDDEN_IN_NAME) === 0;

/** @param {string} character */
const renderNameCharacter = (character) => (isHiddenInName(character) ? markHidden(character) : character);

/** @param {string} character */
const codePoint = (character) => character.codePointAt(0) ?? 0;

/** @param {number} point */
const hex = (point) => point.toString(16).toUpperCase().padStart(4, '0');

/** @param {number} point */
const describe = (point) => `U+${hex(point)} ${NAMES[point] ?? (point < 0xa0 ? 'control character' : 'invisible character')}`;
