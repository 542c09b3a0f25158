// @ts-check
// Translates the text of the tree's filter into globs. The node supplies them, because it knows where a grain's files are.

import { searchOf } from '../lib/paths.js';

/**
 * @typedef {import('../api/http.js').Http} Http
 * @typedef {{ literal?: string, escaped?: string, grain: string[], integerId?: string }} PathFilter
 * @typedef {import('../lib/paths.js').Search} Search
 */

/**
 * The ID of an existing grain selects that grain, so that cart/7 does not also list cart/70. Other text matches any part of a path,
 * or its start if it begins with a slash, in any letter case. A glob with wildcards is used as it is.
 * @param {Http} http
 * @param {string} text
 * @param {number | null} revision null for the latest
 * @param {AbortSignal} signal
 * @returns {Promise<{ globs: Search[], hint: string }>}
 */
export async function resolveFilter(http, text, revision, signal) {
    if (text.startsWith('/')) {
        return { globs: [searchOf(text)], hint: '' };
    }

    /** @type {(typed: string) => Promise<PathFilter>} */
    const translate = (typed) => http.get('/api/filter', { text: typed }, signal);

    /** @param {PathFilter} candidate */
    async function isGrain(candidate) {
        const pages = await Promise.all(candidate.grain.map((glob) => http.get('/api/find', { glob, limit: 1, revision }, signal)));
        return pages.some((page) => page.files.length > 0);
    }

    const filter = await translate(text);
    const encoded = await isGrain(filter) ? filter.grain : [filter.escaped];
    const globs = [...new Set([...encoded, filter.literal])].flatMap((glob) => (glob ? { glob, ignoreCase: !filter.grain.includes(glob) } : []));
    if (filter.integerId && await isGrain(await translate(filter.integerId))) {
        return { globs, hint: `IDs are hexadecimal: the grain with this integer key is ${filter.integerId}` };
    }
    return { globs, hint: '' };
}
