// @ts-check
// Downloads the content of a compressed value. The HTTP API serves only the stored bytes.

import { h } from '../../lib/dom.js';

/** The browser reads the object URL some time after the click, and does not report when. */
const URL_LIFETIME_MS = 60_000;

/**
 * @param {string} path
 * @param {Uint8Array} content
 * @returns {HTMLElement}
 */
export function createDecodedDownload(path, content) {
    const download = () => {
        const link = h('a', { download: `${path.split('/').at(-1)}.decoded` });
        link.href = URL.createObjectURL(new Blob([content.slice()], { type: 'application/octet-stream' }));
        link.click();
        setTimeout(() => URL.revokeObjectURL(link.href), URL_LIFETIME_MS);
    };
    return h('button', { type: 'button', class: 'button small', on: { click: download } }, 'Download decoded');
}
