// @ts-check
// The parts that tables share.

import { h } from './dom.js';

/**
 * @param {...import('./dom.js').Child} columns
 * @returns {HTMLElement}
 */
export const tableHead = (...columns) => h('thead', {}, h('tr', {}, ...columns.map((name) => h('th', { scope: 'col' }, name))));
