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
