// @ts-check
// Links to the web UIs of the other nodes.

import { h } from './dom.js';
import { visible } from './visible.js';

/** A node's report of its address is trusted no further than this. */
const ORIGIN = /^https?:\/\/[\w.\-[\]:]+$/;

/**
 * @param {import('../types.js').ClusterNode} node
 * @param {string} text
 * @returns {HTMLElement | null} A link to the current page at that node, or null if it is this node or has no web UI.
 */
export function linkToNode({ self, web }, text) {
    if (self || web === undefined || !ORIGIN.test(web)) {
        return null;
    }
    const href = web + location.pathname + location.search;
    return h('a', { href, rel: 'noreferrer', 'data-testid': 'node-link' }, visible(text));
}
