// @ts-check
// The store that this page shows. Its name is the prefix /stores/NAME of every address; without it, the node uses its default store.

const PREFIX = /^\/stores\/[^/]+/;

/** The prefix of this page's addresses. It is empty for the default store. */
export const storePrefix = PREFIX.exec(globalThis.location?.pathname ?? '')?.[0] ?? '';

/**
 * Makes an address on this node refer to this page's store. Other addresses are returned unchanged.
 * @param {string} address
 * @returns {string}
 */
export function inStore(address) {
    const needsPrefix = address.startsWith('/') && !PREFIX.test(address);
    return needsPrefix ? storePrefix + address : address;
}

/**
 * Returns the route of a path, without its store.
 * @param {string} path
 * @returns {string}
 */
export function withoutStore(path) {
    return path.replace(PREFIX, '') || '/';
}
