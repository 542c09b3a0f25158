// @ts-check
// Shows a value on one line of a list, and masks one that looks like a secret.

import { contentOf } from './bytes.js';
import { fill, h } from './dom.js';
import { omitJsonMetadata } from './json-metadata.js';
import { looksSecret } from './secrets.js';
import { formatLabel } from './value-format.js';
import { visible } from './visible.js';

/** @typedef {Partial<import('../types.js').Value>} Preview */

const CHARACTERS = 160;
const MASK = '\u2022'.repeat(8);

/**
 * Lists draw their rows again and again. A changed value is a new object, so it is masked again.
 * @type {WeakSet<Preview>}
 */
const revealed = new WeakSet();

/**
 * @param {string} path
 * @param {Preview | undefined} preview
 * @returns {boolean}
 */
export function isSecret(path, preview) {
    return preview?.encoding === 'text' && formatLabel(preview) === null && looksSecret(path, contentOf(preview));
}

/**
 * Returns the line to show, which is empty if there is no value.
 * @param {string} path
 * @param {Preview | undefined} preview
 * @param {boolean} showSecret
 * @returns {string}
 */
export function previewText(path, preview, showSecret) {
    if (preview?.encoding === undefined) {
        return '';
    }
    const label = formatLabel(preview);
    if (label !== null) {
        return label;
    }
    if (preview.encoding !== 'text') {
        return '(binary)';
    }
    if (!showSecret && isSecret(path, preview)) {
        return MASK;
    }
    const text = omitJsonMetadata(contentOf(preview));
    const line = text.slice(0, CHARACTERS).replace(/\r?\n$/, '').replace(/\r?\n\s*|\t/g, ' ');
    return preview.truncated || text.length > CHARACTERS ? `${line}\u2026` : line;
}

/**
 * Creates the line as an element. A masked value is a button that reveals it.
 * @param {string} path
 * @param {Preview} preview
 * @returns {HTMLElement}
 */
export function createPreview(path, preview) {
    const element = h('span', { class: 'preview' });
    const show = () => fill(element, visible(previewText(path, preview, true)));
    if (revealed.has(preview) || !isSecret(path, preview)) {
        show();
        return element;
    }

    /** @param {Event} event */
    const reveal = (event) => {
        event.preventDefault();
        revealed.add(preview);
        show();
    };
    fill(element, h('button', { type: 'button', class: 'mask', title: 'Show the value', 'aria-label': 'Show the value', on: { click: reveal } }, MASK));
    return element;
}
