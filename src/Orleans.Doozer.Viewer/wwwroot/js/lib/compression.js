// @ts-check
// Reads and writes compressed values: the prefix, followed by one gzip member.

import { formatOf, GZIP_PREFIX } from './value-format.js';

export const MAX_DECODED_BYTES = 16 * 1024 * 1024;

/** A browser inflates each input chunk completely, to up to 1,032 times its size, before the reader can stop it. */
const INPUT_CHUNK_BYTES = 1024;

/**
 * Inflates a compressed value until it ends, turns out to be invalid, or exceeds the limit.
 * @param {Uint8Array} stored
 * @param {number} limit
 * @returns {Promise<{ status: 'complete' | 'invalid' | 'tooLarge', bytes: Uint8Array }>} The bytes are the output so far.
 */
export async function decompress(stored, limit) {
    const reader = streamOf(stored.subarray(GZIP_PREFIX.length)).pipeThrough(new DecompressionStream('gzip')).getReader();
    const chunks = [];
    let length = 0;
    try {
        while (length <= limit) {
            const { done, value } = await reader.read();
            if (done) {
                return { status: 'complete', bytes: concatenate(chunks) };
            }
            chunks.push(value.subarray(0, limit - length));
            length += value.length;
        }
        await reader.cancel();
        return { status: 'tooLarge', bytes: concatenate(chunks) };
    } catch (error) {
        if (!(error instanceof TypeError)) {
            throw error;
        }
        return { status: 'invalid', bytes: concatenate(chunks) };
    }
}

/**
 * Returns the bytes to store. Content that is already compressed or encrypted, or that does not shrink, is returned unchanged.
 * @param {Uint8Array} content
 * @returns {Promise<Uint8Array>}
 */
export async function compress(content) {
    if (formatOf(content) !== 'plain') {
        return content;
    }
    const gzip = await new Response(streamOf(content).pipeThrough(new CompressionStream('gzip'))).arrayBuffer();
    const stored = concatenate([new TextEncoder().encode(GZIP_PREFIX), new Uint8Array(gzip)]);
    return stored.length < content.length ? stored : content;
}

/**
 * @param {Uint8Array} bytes
 * @returns {ReadableStream<BufferSource>}
 */
function streamOf(bytes) {
    let offset = 0;
    return new ReadableStream({
        pull(controller) {
            if (offset >= bytes.length) {
                controller.close();
                return;
            }
            controller.enqueue(bytes.slice(offset, offset + INPUT_CHUNK_BYTES));
            offset += INPUT_CHUNK_BYTES;
        },
    });
}

/** @param {Uint8Array[]} chunks */
function concatenate(chunks) {
    const result = new Uint8Array(chunks.reduce((sum, chunk) => sum + chunk.length, 0));
    let offset = 0;
    for (const chunk of chunks) {
        result.set(chunk, offset);
        offset += chunk.length;
    }
    return result;
}
