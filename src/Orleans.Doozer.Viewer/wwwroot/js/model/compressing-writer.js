// @ts-check
// Saves the new content of a compressed value.

import { toBase64, toBytes } from '../lib/bytes.js';
import { compress, MAX_DECODED_BYTES } from '../lib/compression.js';
import { integer } from '../lib/format.js';
import { Writer } from './writer.js';

/** @typedef {import('./writer.js').Outcome} Outcome */

export class CompressingWriter extends Writer {
    #maxStoredBytes;

    /**
     * @param {import('../api/http.js').Http} http
     * @param {number} maxStoredBytes
     */
    constructor(http, maxStoredBytes = Infinity) {
        super(http);
        this.#maxStoredBytes = maxStoredBytes;
    }

    /**
     * @override
     * @param {string} path
     * @param {number} revision
     * @param {{ encoding: 'text' | 'base64', value: string }} value
     * @returns {Promise<Outcome>}
     */
    async set(path, revision, value) {
        const content = toBytes(value);
        if (content.length > MAX_DECODED_BYTES) {
            return tooLarge(path, `${integer(content.length)} bytes before compression`, MAX_DECODED_BYTES);
        }
        const stored = await compress(content);
        if (stored.length > this.#maxStoredBytes) {
            return tooLarge(path, `${integer(stored.length)} bytes after compression`, this.#maxStoredBytes);
        }
        return super.set(path, revision, { encoding: 'base64', value: toBase64(stored) });
    }
}

/**
 * @param {string} path
 * @param {string} size
 * @param {number} limit
 * @returns {Outcome}
 */
function tooLarge(path, size, limit) {
    return { kind: 'refused', message: `Cannot save ${path}: the value has ${size}. Reduce it to at most ${integer(limit)}.` };
}
