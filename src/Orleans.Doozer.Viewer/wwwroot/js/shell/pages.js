// @ts-check
// Decides which pages a session can open. An access token gets only the feeds whose files it may read.

/** @type {Map<string, string[]>} */
const FEEDS_OF_PAGE = new Map([
    ['overview', ['cluster', 'locks']],
    ['locks', ['locks']],
    ['cluster', ['cluster']],
    ['paxos', ['cluster', 'paxos']],
]);

/**
 * @param {import('../types.js').Session | null} session
 * @param {string} page
 * @returns {boolean}
 */
export function canOpen(session, page) {
    const permitted = session?.feeds;
    return permitted === undefined || (FEEDS_OF_PAGE.get(page) ?? []).every((feed) => permitted.includes(feed));
}

/**
 * Returns the page that shows a view. A file's history is a tab of the tree.
 * @param {string} view
 * @returns {string}
 */
export const pageOf = (view) => (view === 'history' ? 'tree' : view);

/**
 * Returns the address of a view's page, without a path or a search.
 * @param {string} view
 * @returns {string}
 */
export const pageLink = (view) => (view === 'overview' ? '/' : `/${encodeURIComponent(pageOf(view))}`);
