// @ts-check
// Takes the place of a diff when a value is encrypted or cannot be decoded.

import { h } from '../../lib/dom.js';
import { visible } from '../../lib/visible.js';

/** @typedef {import('../../model/decoded-value.js').DecodedValue} DecodedValue */

/**
 * @param {DecodedValue} before
 * @param {DecodedValue} after
 * @returns {HTMLElement | null} Null if neither value has a notice.
 */
export function createComparisonNotice(before, after) {
    if (!before.notice && !after.notice) {
        return null;
    }
    return h('div', { class: 'empty value-notice' },
        h('p', {}, 'These versions cannot be compared.'),
        before.notice && h('p', {}, h('b', {}, 'Before: '), visible(before.notice)),
        after.notice && h('p', {}, h('b', {}, 'After: '), visible(after.notice)));
}
