// @ts-check
// Shows a file according to its format: a plain value as it is, a compressed one decoded, and an encrypted one as its key ID.

import { fill, h } from '../../lib/dom.js';
import { bytes as formatSize } from '../../lib/format.js';
import { encryptedLabel, formatOf, headOf } from '../../lib/value-format.js';
import { visible } from '../../lib/visible.js';
import { loadValue } from '../../model/decoded-value.js';
import { createDecodedDownload } from './decoded-download.js';
import { ValueView } from './value-view.js';

/** @typedef {import('../../types.js').FileAnswer} FileAnswer */

export class StoredValueView {
    #app;
    #view;
    #banner = h('div', { class: 'value-banner' });

    /**
     * The latest compressed file to show.
     * @type {FileAnswer | null}
     */
    #compressed = null;
    #decoding = false;

    /**
     * @param {import('../../main.js').App} app
     * @param {() => Promise<Uint8Array>} loadAll Downloads all bytes of a truncated plain value.
     */
    constructor(app, loadAll) {
        this.#app = app;
        this.#view = new ValueView(loadAll);
        this.modes = this.#view.modes;
        this.element = h('div', { class: 'value-view' }, this.#banner, this.#view.element);
    }

    reset() {
        this.#compressed = null;
        this.#view.reset();
        fill(this.#banner);
    }

    /** @param {FileAnswer} file */
    show(file) {
        const format = formatOf(headOf(file));
        if (format === 'compressed') {
            void this.#showCompressed(file);
            return;
        }
        this.#compressed = null;
        fill(this.#banner);
        if (format === 'encrypted') {
            this.#showEncrypted(file);
        } else {
            this.#showContent(file);
        }
    }

    /**
     * Decodes one revision at a time, and skips those that were superseded in the meantime.
     * @param {FileAnswer} file
     */
    async #showCompressed(file) {
        if (file === this.#compressed) {
            return;
        }
        this.#compressed = file;
        if (this.#decoding) {
            return;
        }
        this.#decoding = true;
        try {
            /** @type {FileAnswer | null} */
            let current = null;
            while (this.#compressed && this.#compressed !== current) {
                current = this.#compressed;
                const decoded = await loadValue(this.#app.http, current.path, current);
                if (current.path === this.#compressed?.path) {
                    this.#showDecoded(current, decoded);
                }
            }
        } finally {
            this.#decoding = false;
        }
    }

    /**
     * @param {FileAnswer} file
     * @param {import('../../model/decoded-value.js').DecodedValue} decoded
     */
    #showDecoded(file, { text, notice, inflated }) {
        fill(this.#banner, inflated && h('p', { class: 'notice' },
            `Compressed from ${formatSize(inflated.length)} to ${formatSize(file.length)}.`,
            createDecodedDownload(file.path, inflated)));
        if (notice) {
            this.#showNotice(h('p', { class: 'notice danger', role: 'alert' }, visible(notice)));
        } else if (inflated) {
            const encoding = text === null ? 'base64' : 'text';
            this.#showContent({ length: inflated.length, encoding, value: text ?? '', truncated: false, bytes: inflated });
        }
    }

    /** @param {FileAnswer} file */
    #showEncrypted(file) {
        this.#showNotice(
            h('p', {}, h('b', {}, encryptedLabel(headOf(file)))),
            h('p', {}, 'The web UI never decrypts a value. To read it, run ',
                h('code', {}, 'doozer get --decode'), ' with this key.'));

        // Drafts are otherwise discarded in the editor, which does not open for this value.
        const draft = this.#app.drafts.get(file.path);
        if (draft) {
            const discard = () => {
                this.#app.drafts.remove(file.path);
                fill(this.#banner);
            };
            fill(this.#banner, h('p', { class: 'notice warning' }, 'Your draft cannot replace an encrypted value:',
                h('code', { class: 'excerpt' }, visible(draft.text)),
                h('button', { type: 'button', class: 'button small', on: { click: discard } }, 'Discard draft')));
        }
    }

    /** @param {import('../../types.js').Value & { bytes?: Uint8Array }} value */
    #showContent(value) {
        this.modes.hidden = false;
        try {
            this.#view.show(value);
        } catch (error) {
            // Millions of escapes in one string overflow the stack of the browser's regular expressions.
            if (!(error instanceof RangeError)) {
                throw error;
            }
            this.#showNotice(h('p', { class: 'notice warning' }, 'This value is too large to show here. Download it instead.'));
        }
    }

    /** @param {...HTMLElement} paragraphs */
    #showNotice(...paragraphs) {
        this.modes.hidden = true;
        this.#view.reset();
        fill(this.#view.body, h('div', { class: 'empty value-notice' }, ...paragraphs));
    }
}
