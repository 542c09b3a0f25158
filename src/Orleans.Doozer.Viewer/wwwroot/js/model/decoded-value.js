// @ts-check
// Turns stored bytes into the content that the views show, or into the reason why they cannot show it.

import { ApiError } from '../api/http.js';
import { textUnlessBinary } from '../lib/binary.js';
import { toBytes, toText } from '../lib/bytes.js';
import { decompress, MAX_DECODED_BYTES } from '../lib/compression.js';
import { bytes as formatSize } from '../lib/format.js';
import { looksSecret } from '../lib/secrets.js';
import { encryptedLabel, formatOf, isEncrypted } from '../lib/value-format.js';

/**
 * @typedef {object} DecodedValue
 * @property {string | null} text Null if the content is binary, or if there is a notice.
 * @property {string} [notice] The reason why the content cannot be shown.
 * @property {Uint8Array} [stored] The bytes of a plain value.
 * @property {Uint8Array} [inflated] The content of a valid compressed value.
 */

/** The views allocate objects for each line, so decoded text may have only as many lines as fit in a plain value. */
const MAX_LINES = 1024 * 1024;

/** The HTTP API previews this much of a plain version, so both kinds are searched equally far. */
const SECRET_SEARCH_LENGTH = 64 * 1024;

/**
 * The content of a file that does not exist.
 * @type {DecodedValue}
 */
export const ABSENT = { text: '' };

/**
 * @param {string} path
 * @param {Uint8Array} stored
 * @returns {Promise<DecodedValue>}
 */
export async function decodeValue(path, stored) {
    switch (formatOf(stored)) {
        case 'compressed':
            return decodeCompressed(path, stored);
        case 'encrypted':
            return { text: null, notice: encryptedLabel(stored) };
        default:
            return { text: toText(stored), stored };
    }
}

/**
 * Decodes a file or a version from the HTTP API, and downloads the rest of it if necessary.
 * @param {import('../api/http.js').Http} http
 * @param {string} path
 * @param {Partial<import('../types.js').Value> & { revision: number }} version
 * @returns {Promise<DecodedValue>}
 */
export async function loadValue(http, path, version) {
    const { truncated, revision } = version;
    if (!truncated || isEncrypted(version)) {
        return decodeValue(path, toBytes(version));
    }
    try {
        return await decodeValue(path, await http.raw(path, revision));
    } catch (error) {
        if (!(error instanceof ApiError)) {
            throw error;
        }
        return { text: null, notice: `Cannot load ${path}: ${error.message}.` };
    }
}

/**
 * Guesses whether decompression has exposed a secret that the stored bytes did not show.
 * @param {string} path
 * @param {DecodedValue} value
 * @returns {boolean}
 */
export function exposesSecret(path, { text, inflated }) {
    return inflated !== undefined && text !== null && looksSecret(path, text.slice(0, SECRET_SEARCH_LENGTH));
}

/**
 * @param {string} path
 * @param {Uint8Array} stored
 * @returns {Promise<DecodedValue>}
 */
async function decodeCompressed(path, stored) {
    const { status, bytes } = await decompress(stored, MAX_DECODED_BYTES);
    if (status === 'invalid') {
        return failure(path, 'its compressed data is truncated or damaged');
    }
    if (status === 'tooLarge') {
        return failure(path, `it decompresses to more than ${formatSize(MAX_DECODED_BYTES)}`);
    }
    const text = textUnlessBinary(bytes, false);
    if (text !== null && text.split('\n', MAX_LINES + 1).length > MAX_LINES) {
        return { text: null, inflated: bytes, notice: `Cannot show ${path}: it has too many lines. Download it instead.` };
    }
    return { text, inflated: bytes };
}

/**
 * @param {string} path
 * @param {string} cause
 * @returns {DecodedValue}
 */
function failure(path, cause) {
    return { text: null, notice: `Cannot decode ${path}: ${cause}. Restore an earlier version, or replace the value.` };
}
