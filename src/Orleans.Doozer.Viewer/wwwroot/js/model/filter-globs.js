// @ts-check
// Translates the text of the tree's filter into searches. The node supplies the globs, because it knows where a grain's files are.

import { fromVisible } from '../lib/visible.js';

/**
 * @typedef {import('../api/http.js').Http} Http
 * @typedef {{ literal?: string, grain: string[], integerId?: string }} PathFilter
 * @typedef {import('../lib/paths.js').Search} Search
 */

/**
 * The ID of an existing grain selects that grain, so that cart/7 does not also list cart/70. The node matches any other text.
 * @param {Http} http
 * @param {string} typed
 * @param {number | null} revision null for the latest
 * @param {AbortSignal} signal
 * @returns {Promise<{ globs: Search[], hint: string }>}
 */
export async function resolveFilter(http, typed, revision, signal) {
    const text = fromVisible(typed);

    /** @type {Search[]} */
    let globs = [{ text }];
    if (text.startsWith('/')) {
        return { globs, hint: '' };
    }

    /** @type {(id: string) => Promise<PathFilter>} */
    const translate = (id) => http.get('/api/filter', { text: id }, signal);

    /** @param {PathFilter} candidate */
    async function isGrain(candidate) {
        const pages = await Promise.all(candidate.grain.map((glob) => http.get('/api/find', { glob, limit: 1, revision }, signal)));
        return pages.some((page) => page.files.length > 0);
    }

    const filter = await translate(text);
    if (await isGrain(filter)) {
        globs = filter.grain.map((glob) => ({ glob }));
        if (filter.literal) {
            globs.push({ glob: filter.literal, ignoreCase: true });
        }
    }
    if (filter.integerId && await isGrain(await translate(filter.integerId))) {
        return { globs, hint: `IDs are hexadecimal: the grain with this integer key is ${filter.integerId}` };
    }
    return { globs, hint: '' };
}
