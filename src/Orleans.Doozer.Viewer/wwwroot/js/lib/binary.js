// @ts-check
// Applies the HTTP API's distinction between text and binary values to bytes that were decompressed in the browser.

const DELETE = 0x7f;
const SPACE = 0x20;
const TAB_AND_LINE_ENDINGS = [0x09, 0x0a, 0x0d];

/**
 * Returns the text, or null if the bytes are not UTF-8 or contain control characters.
 * @param {Uint8Array} bytes
 * @param {boolean} truncated Whether the bytes may end inside a character.
 * @returns {string | null}
 */
export function textUnlessBinary(bytes, truncated) {
    if (bytes.some((byte) => byte === DELETE || (byte < SPACE && !TAB_AND_LINE_ENDINGS.includes(byte)))) {
        return null;
    }
    try {
        return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: truncated });
    } catch (error) {
        if (error instanceof TypeError) {
            return null;
        }
        throw error;
    }
}
