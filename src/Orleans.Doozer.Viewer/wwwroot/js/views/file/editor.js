// @ts-check
// Changing a file. What is saved goes through compare-and-set on the revision that was opened; if somebody else was faster, both
// texts are shown and a person decides.

import { toBase64 } from '../../lib/bytes.js';
import { MAX_DECODED_BYTES } from '../../lib/compression.js';
import { openDialog } from '../../lib/dialog.js';
import { fill, h, set } from '../../lib/dom.js';
import { bytes, integer } from '../../lib/format.js';
import { isCompressed } from '../../lib/value-format.js';
import { countHidden, visible } from '../../lib/visible.js';
import { CompressingWriter } from '../../model/compressing-writer.js';
import { decodeValue, loadValue } from '../../model/decoded-value.js';
import { Writer } from '../../model/writer.js';
import { createConflictView } from './conflict-view.js';
import { createDecodedDownload } from './decoded-download.js';
import { confirmJson, isJsonDocument } from './json-warning.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('../../types.js').FileAnswer} FileAnswer
 * @typedef {import('../../model/writer.js').Outcome} Outcome
 */

/** A text field lays out every character: what is larger, or has longer lines, is replaced by a file instead. */
const MAX_TEXT = 256 * 1024;
const MAX_LINE = 10_000;

export class Editor {
    /** The revision that a save expects. */
    #revision;
    #noted = '';
    #wasJson = false;
    windows = false;
    notes = h('div', { class: 'value-notes', role: 'status' });
    field = h('textarea', {
        class: 'editor-field code', spellcheck: 'false', 'aria-label': 'New value', 'data-testid': 'editor', dir: 'ltr', on: { input: () => this.#typed() },
    });
    file = h('input', { type: 'file', 'aria-label': 'Replace the value with a file', on: { change: () => void this.#saveFile() } });
    saveButton = h('button', { type: 'button', class: 'button primary', 'data-testid': 'save', on: { click: () => void this.#saveText() } }, 'Save');
    base = h('span', { class: 'quiet' });
    conflict = h('div', { class: 'conflict-slot' });
    form = h('div', { class: 'editor-form' }, this.notes, this.field, h('div', { class: 'editor-bar' }, this.saveButton,
        h('button', { type: 'button', class: 'button', 'data-testid': 'cancel', on: { click: () => this.#cancel() } }, 'Cancel'), this.base, h('span', { class: 'spacer' }),
        h('label', { class: 'file-label' }, 'Replace with a file: ', this.file)));
    element = h('div', { class: 'editor', on: { keydown: (/** @type {KeyboardEvent} */ event) => this.#key(event) } }, this.conflict, this.form);

    /**
     * @param {App} app
     * @param {FileAnswer} file
     * @param {string | null} text null: it cannot be edited as text
     * @param {import('../../model/drafts.js').Draft | undefined} draft what was typed before and not saved
     * @param {() => void} done
     */
    constructor(app, file, text, draft, done) {
        this.app = app;
        this.path = file.path;
        this.done = () => {
            app.drafts.remove(file.path);
            done();
        };
        this.compressed = isCompressed(file);
        this.writer = this.compressed
            ? new CompressingWriter(app.http, app.session.current.value?.maxValueBytes) : new Writer(app.http);
        this.#revision = draft?.revision ?? file.revision;
        this.#fillIn(text);
        this.original = this.field.value;
        if (draft) {
            this.field.value = draft.text;
            this.#note('This is your earlier draft. It is not saved yet.');
        }
    }

    /** @param {App} app @param {FileAnswer} file @param {import('../../model/drafts.js').Draft | undefined} draft @param {() => void} done */
    static async open(app, file, draft, done) {
        const readable = file.truncated || file.encoding === 'text' || isCompressed(file);
        const { text, notice, inflated } = readable ? await loadValue(app.http, file.path, file) : { text: null };
        const fits = text !== null && text.length <= MAX_TEXT && !text.split('\n').some((line) => line.length > MAX_LINE);
        const asText = fits || (draft !== undefined && (isCompressed(file) || notice !== undefined));
        const editor = new Editor(app, file, asText ? text ?? '' : null, asText ? draft : undefined, done);
        editor.#wasJson = isJsonDocument(text);
        if (notice) {
            editor.#note(notice);
        }
        if (inflated && !fits) {
            editor.saveButton.after(createDecodedDownload(file.path, inflated));
        }
        if (inflated && !asText && text !== null) {
            editor.#offerLargeText(text);
        }
        return editor;
    }

    /** @param {string} text */
    #offerLargeText(text) {
        const edit = () => {
            button.remove();
            this.#fillIn(text);
            this.original = this.field.value;
            this.focus();
        };
        const button = h('button', { type: 'button', class: 'button small', on: { click: edit } }, 'Edit here');
        this.saveButton.after(button);
        this.#note('This value is large, so editing it here can be slow. You can also download it and replace it with a file.');
    }

    /** @param {string | null} text */
    #fillIn(text) {
        // A text field knows "\n" only; a value that had "\r\n" throughout gets it back.
        this.windows = text !== null && /\r\n/.test(text) && !/[^\r]\n|^\n|\r(?!\n)/.test(text);
        this.field.value = text ?? '';
        this.field.hidden = this.saveButton.hidden = text === null;
        this.#drawBase();
        this.#note(text === null ? 'This value is binary or too large to edit here. You can replace it with a file.' : describe(text, this.windows));
    }

    #typed() {
        if (this.field.value === this.original) {
            this.app.drafts.remove(this.path);
        } else {
            this.app.drafts.set(this.path, { revision: this.#revision, text: this.field.value });
        }
    }

    #cancel() {
        if (this.field.hidden || this.field.value === this.original) {
            this.done();
            return;
        }
        const dialog = openDialog('Discard your draft?', h('p', {}, 'It was not saved. If you go to another page instead, it is kept here.'), h('div', { class: 'editor-bar' },
            h('button', { type: 'button', class: 'button', autofocus: true, on: { click: () => dialog.close() } }, 'Continue editing'),
            h('button', { type: 'button', class: 'button danger', 'data-testid': 'discard', on: { click: () => {
                dialog.close();
                this.done();
            } } }, 'Discard')));
    }

    /** @param {KeyboardEvent} event */
    #key(event) {
        if (event.key.toLowerCase() === 's' && (event.ctrlKey || event.metaKey) && !event.altKey) {
            event.preventDefault();
            if (!this.form.hidden && !this.field.hidden && !this.saveButton.disabled) {
                void this.#saveText();
            }
        }
    }

    focus() {
        (this.field.hidden ? this.file : this.field).focus();
    }

    /** What the store says meanwhile. @param {FileAnswer | null} file @param {boolean} gone */
    seen(file, gone) {
        if (this.conflict.firstChild || (file === null && !gone) || (file && file.revision <= this.#revision)) {
            return;
        }
        this.#note(gone ? 'Another client deleted this file while you were editing it. When you save, you can decide what to do.'
            : `Another client changed this file while you were editing it (revision ${integer(file?.revision)}). When you save, you will see both versions.`);
    }

    async #saveText() {
        const text = this.windows ? this.field.value.replaceAll('\n', '\r\n') : this.field.value;
        await this.#saveChecked({ encoding: 'text', value: text }, text);
    }

    async #saveFile() {
        const chosen = this.file.files?.[0];
        const limit = this.compressed ? MAX_DECODED_BYTES : this.app.session.current.value?.maxValueBytes ?? Infinity;
        if (!chosen) {
            return;
        }
        if (chosen.size > limit) {
            this.#note(`The file is too large: it has ${bytes(chosen.size)}, the limit is ${bytes(limit)}.`);
            return;
        }
        const content = new Uint8Array(await chosen.arrayBuffer());
        const { text } = await decodeValue(this.path, content);
        await this.#saveChecked({ encoding: 'base64', value: toBase64(content) }, text ?? '');
    }

    /** @param {{ encoding: 'text' | 'base64', value: string }} value @param {string} text */
    async #saveChecked(value, text) {
        if (this.#wasJson && !await confirmJson(text)) {
            this.file.value = '';
            return;
        }
        await this.#save(value, text);
    }

    /** @param {{ encoding: 'text' | 'base64', value: string }} value @param {string} mine as text, for a comparison */
    async #save(value, mine) {
        this.saveButton.disabled = true;
        const outcome = await this.writer.set(this.path, this.#revision, value);
        this.saveButton.disabled = false;
        this.file.value = '';
        this.#settle(outcome, value, mine);
    }

    /** @param {Outcome} outcome @param {{ encoding: 'text' | 'base64', value: string }} value @param {string} mine */
    #settle(outcome, value, mine) {
        if (outcome.kind === 'done') {
            this.app.announcer.say(`Saved as revision ${outcome.revision}`);
            this.done();
        } else if (outcome.kind === 'conflict') {
            void this.#showConflict(outcome, value, mine);
        } else if (outcome.kind === 'unknown') {
            this.#note(`${outcome.message}. The change may or may not have been saved. Cancel to see the current file.`);
        } else {
            this.#note(outcome.message);
        }
    }

    /** @param {Extract<Outcome, { kind: 'conflict' }>} outcome @param {{ encoding: 'text' | 'base64', value: string }} value @param {string} mine */
    async #showConflict(outcome, value, mine) {
        if (outcome.directory) {
            this.#note(outcome.message);
            return;
        }
        const { current } = outcome;
        this.form.hidden = true;
        const decoded = current && await loadValue(this.app.http, this.path, current);
        const leave = () => {
            fill(this.conflict);
            this.form.hidden = false;
        };
        fill(this.conflict, createConflictView(this.path, mine, current, {
            takeTheirs: () => this.done(),
            keepEditing: () => {
                leave();
                this.#note('Nothing was saved. Your text is still here.');
                this.focus();
            },
            useMine: () => {
                leave();
                this.#revision = current?.revision ?? 0;
                this.#drawBase();
                void this.#save(value, mine);
            },
        }, decoded));
        this.app.announcer.say('Not saved: the file was changed by another client');
    }

    #drawBase() {
        fill(this.base, this.#revision === 0 ? 'saved only if the file does not exist' : `saved only if the file still has revision ${integer(this.#revision)}`);
    }

    /** @param {string} text */
    #note(text) {
        if (text === this.#noted) {
            return;
        }
        this.#noted = text;
        fill(this.notes, text === '' ? null : h('p', { class: 'notice', 'data-testid': 'editor-note' }, visible(text)));
        set(this.notes, 'hidden', text === '');
    }
}

/** What a person should know of a text before changing it. @param {string} text @param {boolean} windows */
function describe(text, windows) {
    const mixed = !windows && text.includes('\r') ? 'This value has mixed line endings; saving converts all of them to "\\n". ' : '';
    const hidden = countHidden(text.replaceAll('\r', ''));
    return mixed + (hidden > 0 ? `${hidden} characters of this value are invisible here. The value view marks them.` : '');
}
