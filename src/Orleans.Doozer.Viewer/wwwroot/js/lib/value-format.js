// @ts-check
// Recognizes compressed and encrypted values by their prefix. The web UI has no keys and never decrypts.

import { contentOf, toBytes } from './bytes.js';

/**
 * @typedef {'plain' | 'compressed' | 'encrypted'} Format
 * @typedef {Partial<import('../types.js').Value>} Preview
 */

export const GZIP_PREFIX = 'doozer:gzip:';
const JWE_PREFIX = 'doozer:jwe:';
const BYTE_ORDER_MARKS = new Map([[0xfffe, 'utf-16le'], [0xfeff, 'utf-16be']]);

/** This covers any usable JWE header. It is a multiple of four, so that base64 can be cut here. */
const HEAD_LENGTH = 1024;

/** Matches a thumbprint, or its start in a header that is cut off. Other text in the untrusted header is never shown. */
const KEY_ID = /[{,]\s*"kid"\s*:\s*"(?:(?<whole>[\w-]{43})"|(?<start>[\w-]{1,43})$)/;

/**
 * Returns the first bytes of a value from the HTTP API.
 * @param {Preview} preview
 * @returns {Uint8Array}
 */
export function headOf(preview) {
    return toBytes({ encoding: preview.encoding, value: contentOf(preview).slice(0, HEAD_LENGTH) });
}

/**
 * @param {Uint8Array} stored The stored value, or its first bytes.
 * @returns {Format}
 */
export function formatOf(stored) {
    if (String.fromCharCode(...stored.subarray(0, GZIP_PREFIX.length)) === GZIP_PREFIX) {
        return 'compressed';
    }
    return headText(stored).startsWith(JWE_PREFIX) ? 'encrypted' : 'plain';
}

/** @param {Preview} preview */
export const isCompressed = (preview) => formatOf(headOf(preview)) === 'compressed';

/** @param {Preview} preview */
export const isEncrypted = (preview) => formatOf(headOf(preview)) === 'encrypted';

/**
 * Returns the label that replaces the bytes of a compressed or encrypted value, or null for a plain value.
 * @param {Preview} preview
 * @returns {string | null}
 */
export function formatLabel(preview) {
    const head = headOf(preview);
    switch (formatOf(head)) {
        case 'compressed':
            return 'Compressed';
        case 'encrypted':
            return encryptedLabel(head);
        default:
            return null;
    }
}

/**
 * Names an encrypted value's key. The 100 bytes of a list's preview end inside the key ID, so the header is not parsed as JSON.
 * @param {Uint8Array} stored The stored value, or its first bytes.
 * @returns {string}
 */
export function encryptedLabel(stored) {
    const keyId = KEY_ID.exec(protectedHeader(stored))?.groups;
    if (!keyId) {
        return 'Encrypted, key ID unknown';
    }
    return `Encrypted, key ID ${keyId.whole ?? `${keyId.start}\u2026`}`;
}

/** @param {Uint8Array} stored */
function protectedHeader(stored) {
    let [encoded] = headText(stored).slice(JWE_PREFIX.length).split(/[^\w-]/, 1);

    // A single leftover character encodes no byte, and atob rejects it.
    if (encoded.length % 4 === 1) {
        encoded = encoded.slice(0, -1);
    }
    return atob(encoded.replaceAll('-', '+').replaceAll('_', '/'));
}

/**
 * Returns the start of a value as text, without a byte order mark.
 * The clients also decrypt values in UTF-16, which TextDecoder does not detect.
 * @param {Uint8Array} stored
 */
function headText(stored) {
    const encoding = BYTE_ORDER_MARKS.get((stored[0] << 8) | stored[1]) ?? 'utf-8';
    return new TextDecoder(encoding).decode(stored.subarray(0, HEAD_LENGTH));
}
