// @ts-check
// Reads all pages of a search. They do not share a revision, because a short history can lose it between two pages.

/** @typedef {import('../types.js').FindAnswer} FindAnswer */

const PAGE_FILES = 1000;
const FILES_MAX = 20_000;

/**
 * @param {import('./http.js').Http} http
 * @param {{ glob: string, valueBytes?: number }} query
 * @param {AbortSignal} [signal]
 * @returns {Promise<FindAnswer>} The files with their values, none older than `at`. `more` is true if there were too many to read.
 */
export async function findAll(http, query, signal) {
    const parameters = { ...query, values: 'true', limit: PAGE_FILES };
    /** @type {FindAnswer} */
    let page = await http.get('/api/find', parameters, signal);
    const { at, files } = page;
    while (page.more && files.length < FILES_MAX) {
        page = await http.get('/api/find', { ...parameters, after: page.next }, signal);
        files.push(...page.files);
    }
    return { ...page, at, files };
}
