// @ts-check
// Takes the place of a diff when a value is encrypted or cannot be decoded, or when neither side has any text.

import { h } from '../../lib/dom.js';
import { visible } from '../../lib/visible.js';
import { ABSENT } from '../../model/decoded-value.js';

/** @typedef {import('../../model/decoded-value.js').DecodedValue} DecodedValue */

/**
 * @param {DecodedValue} before
 * @param {DecodedValue} after
 * @returns {HTMLElement | null} Null if a diff shows the change.
 */
export function createComparisonNotice(before, after) {
    if (before === ABSENT && after !== ABSENT && after.text === '') {
        return h('p', { class: 'empty' }, 'An empty file is created.');
    }
    if (after === ABSENT && before !== ABSENT && before.text === '') {
        return h('p', { class: 'empty' }, 'An empty file is deleted.');
    }
    if (!before.notice && !after.notice) {
        return null;
    }
    return h('div', { class: 'empty value-notice' },
        h('p', {}, 'These versions cannot be compared.'),
        before.notice && h('p', {}, h('b', {}, 'Before: '), visible(before.notice)),
        after.notice && h('p', {}, h('b', {}, 'After: '), visible(after.notice)));
}
