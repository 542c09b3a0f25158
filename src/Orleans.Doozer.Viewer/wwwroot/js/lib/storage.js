// @ts-check
// The browser's storage, on which no page may depend.

/**
 * Returns false if the browser's storage is disabled or full, or contains what another version wrote.
 * @param {() => void} action
 * @returns {boolean}
 */
export function useStorage(action) {
    try {
        action();
        return true;
    } catch (error) {
        if (!(error instanceof SyntaxError || error instanceof DOMException || error instanceof TypeError)) {
            throw error;
        }
        return false;
    }
}
