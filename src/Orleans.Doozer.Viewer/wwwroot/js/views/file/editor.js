// @ts-check
// Changing a file. What is saved goes through compare-and-set on the revision that was opened; if somebody else was faster, both
// texts are shown and a person decides.

import { ApiError } from '../../api/http.js';
import { toBase64 } from '../../lib/bytes.js';
import { MAX_DECODED_BYTES } from '../../lib/compression.js';
import { fill, h, set, setText } from '../../lib/dom.js';
import { integer, moment } from '../../lib/format.js';
import { ask } from '../../lib/question.js';
import { isCompressed } from '../../lib/value-format.js';
import { countHidden, visible } from '../../lib/visible.js';
import { CompressingWriter } from '../../model/compressing-writer.js';
import { decodeValue, loadValue } from '../../model/decoded-value.js';
import { fromEditable, toEditable } from '../../model/editable-text.js';
import { Writer } from '../../model/writer.js';
import { createConflictView, createTheirsView } from './conflict-view.js';
import { createDecodedDownload } from './decoded-download.js';
import { confirmJson, isJsonDocument } from './json-warning.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('../../types.js').FileAnswer} FileAnswer
 * @typedef {import('../../model/writer.js').Outcome} Outcome
 */

/** A text field lays out every character: what is larger, or has longer lines, is opened only on request. */
const MAX_TEXT = 256 * 1024;
const MAX_LINE = 64 * 1024;

export class Editor {
    /** The revision that a save expects. */
    #revision;
    #noted = '';
    #wasJson;
    /** The opened value as the field shows it; null: the field cannot show it. @type {string | null} */
    #original = null;
    /** Whether a save may have been sent. It can take effect at any time, so the original text then is a change too. */
    #mayHaveSaved = false;
    /** The texts of the saves whose replies were lost. At most one of them can have replaced the expected revision. @type {string[]} */
    #unconfirmed;
    /** Whether the expected revision is ephemeral. */
    #isEphemeral;
    #lineEnd = '\n';
    #saving = false;
    notes = h('div', { class: 'value-notes', role: 'status' });
    field = h('textarea', {
        class: 'editor-field code', spellcheck: 'false', 'aria-label': 'New value', 'data-testid': 'editor', dir: 'ltr', on: { input: () => this.#typed() },
    });
    file = h('input', { type: 'file', 'aria-label': 'Replace the value with a file', on: { change: () => void this.#saveFile() } });
    saveButton = h('button', { type: 'button', class: 'button primary', 'data-testid': 'save', on: { click: () => void this.#saveText() } }, 'Save');
    base = h('span', { class: 'quiet' });
    lease = h('p', { class: 'notice', 'data-testid': 'editor-lease' });
    conflict = h('div', { class: 'conflict-slot' });
    theirs = h('div');
    form = h('div', { class: 'editor-form' }, h('div', { class: 'value-notes' }, this.lease, this.notes, this.theirs), this.field, h('div', { class: 'editor-bar' }, this.saveButton,
        h('button', { type: 'button', class: 'button', 'data-testid': 'cancel', on: { click: () => void this.#cancel() } }, 'Cancel'), this.base, h('span', { class: 'spacer' }),
        h('label', { class: 'file-label' }, 'Replace with a file: ', this.file)));
    element = h('div', { class: 'editor', on: { keydown: (/** @type {KeyboardEvent} */ event) => this.#key(event) } }, this.conflict, this.form);

    /**
     * @param {App} app
     * @param {FileAnswer} file
     * @param {import('../../model/decoded-value.js').DecodedValue} content the file's whole value
     * @param {() => void} done
     */
    constructor(app, file, content, done) {
        this.app = app;
        this.path = file.path;
        this.done = () => {
            app.drafts.remove(file.path);
            done();
        };
        this.compressed = isCompressed(file);
        this.writer = this.compressed
            ? new CompressingWriter(app.http, app.session.current.value?.maxValueBytes) : new Writer(app.http);
        this.#wasJson = isJsonDocument(content.text);
        this.#drawLease(file);
        const draft = app.drafts.get(file.path);
        this.#revision = draft?.revision ?? file.revision;
        this.#isEphemeral = draft?.ephemeral ?? file.ephemeral === true;
        this.#unconfirmed = draft?.unconfirmed ?? [];
        this.#drawBase();
        const editable = content.notice ? { problem: content.notice } : toEditable(content.text);
        if (draft) {
            // The file may have become anything since, but the draft is always shown.
            this.#fillIn({ lineEnd: '\n', ...draft });
            this.#mayHaveSaved = true;
            this.#note('This is your earlier draft. It is not saved yet.');
        } else if ('text' in editable && !isLarge(editable.text)) {
            this.#fillIn(editable);
        } else {
            this.#offerReplacement(editable, content.inflated);
        }
    }

    /** @param {App} app @param {FileAnswer} file @param {() => void} done */
    static async open(app, file, done) {
        return new Editor(app, file, await loadValue(app.http, file.path, file), done);
    }

    /** @param {ReturnType<typeof toEditable>} editable @param {Uint8Array | undefined} inflated */
    #offerReplacement(editable, inflated) {
        this.field.hidden = this.saveButton.hidden = true;
        if (inflated) {
            this.saveButton.after(createDecodedDownload(this.path, inflated));
        }
        if ('problem' in editable) {
            this.#note(`${editable.problem} You can replace it with a file.`);
            return;
        }
        const edit = () => {
            button.remove();
            this.#fillIn(editable);
            this.focus();
        };
        const button = h('button', { type: 'button', class: 'button small', on: { click: edit } }, 'Edit here');
        this.saveButton.after(button);
        this.#note('This value is large, so editing it here can be slow. You can also download it and replace it with a file.');
    }

    /** @param {import('../../model/editable-text.js').EditableText} editable */
    #fillIn({ text, lineEnd }) {
        this.#lineEnd = lineEnd;
        this.field.value = this.#original = text;
        this.field.hidden = this.saveButton.hidden = false;
        const hidden = countHidden(text);
        this.#note(hidden > 0 ? `${hidden} characters of this value are invisible here. The value view marks them.` : '');
    }

    get #isChanged() {
        return !this.field.hidden && (this.#mayHaveSaved || this.field.value !== this.#original);
    }

    /** The part of a draft that describes the revision that it replaces. */
    get #base() {
        return { revision: this.#revision, ephemeral: this.#isEphemeral, unconfirmed: this.#unconfirmed };
    }

    /** Keeps the draft's text, which may come from an editor that was opened for this file in the meantime. */
    #keepBase() {
        const draft = this.app.drafts.get(this.path);
        if (draft) {
            this.app.drafts.set(this.path, { ...draft, ...this.#base });
        }
    }

    /** @param {number} revision The revision that the next save replaces. */
    #rebase(revision) {
        this.#revision = revision;
        this.#unconfirmed = [];
        this.#keepBase();
        this.#drawBase();
    }

    #typed() {
        if (this.#isChanged) {
            this.app.drafts.set(this.path, { ...this.#base, text: this.field.value, lineEnd: this.#lineEnd });
        } else {
            this.app.drafts.remove(this.path);
        }
    }

    async #cancel() {
        if (!this.#isChanged || await ask('Discard your draft?', { action: 'Discard' },
            h('p', {}, 'It was not saved. If you go to another page instead, it is kept here.'))) {
            this.done();
        }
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
        if (this.#saving || this.conflict.firstChild || (file === null && !gone) || (file && file.revision <= this.#revision)) {
            return;
        }
        this.#drawLease(file);
        this.#note(this.#describeChange(file));
    }

    /** @param {FileAnswer | null} file Null if it no longer exists. */
    #describeChange(file) {
        if (file === null) {
            const cause = this.#isEphemeral ? 'This file expired or was deleted' : 'Another client deleted this file';
            return `${cause} while you were editing it. When you save, you can decide what to do.`;
        }
        if (this.#unconfirmed.length > 0) {
            return `This file now has revision ${integer(file.revision)}, which may be your last save. Save again to make sure.`;
        }
        return `Another client changed this file while you were editing it (revision ${integer(file.revision)}). When you save, you will see both versions.`;
    }

    /** @param {FileAnswer | null} file */
    #drawLease(file) {
        this.lease.hidden = !file?.ephemeral;
        setText(this.lease, file?.expires === undefined
            ? 'This file is ephemeral. Saving keeps its lease, so it is still deleted when that expires.'
            : `This file expires at ${moment(file.expires)}. Saving keeps that deadline.`);
    }

    async #saveText() {
        // Text that is typed during the check becomes a draft.
        if (!this.#isChanged && await this.#isStillStored() && !this.app.drafts.get(this.path)) {
            this.app.announcer.say('Nothing was changed');
            this.done();
            return;
        }
        const text = fromEditable({ text: this.field.value, lineEnd: this.#lineEnd });
        await this.#saveChecked({ encoding: 'text', value: text }, text);
    }

    /**
     * Asks the node whether the file still has the opened revision, because the page's own view can lag.
     * @returns {Promise<boolean>}
     */
    async #isStillStored() {
        this.saveButton.disabled = this.file.disabled = true;
        try {
            const file = await this.app.http.get('/api/file', { path: this.path, fresh: 'true' });
            return file.revision === this.#revision;
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            // The write that follows reports the deletion or the outage.
            return false;
        } finally {
            this.saveButton.disabled = this.file.disabled = false;
        }
    }

    async #saveFile() {
        const chosen = this.file.files?.[0];
        const limit = this.compressed ? MAX_DECODED_BYTES : this.app.session.current.value?.maxValueBytes ?? Infinity;
        this.file.value = '';
        if (!chosen) {
            return;
        }
        if (chosen.size > limit) {
            this.#note(`The file is too large: it has ${integer(chosen.size)} bytes, and the limit is ${integer(limit)}.`);
            return;
        }
        if (!await ask('Replace the value?', { action: 'Replace', decline: 'Cancel' },
            h('p', {}, h('code', { class: 'path' }, visible(this.path)), ' gets the contents of ', h('code', {}, visible(chosen.name)), '.'),
            this.#isChanged && h('p', { class: 'notice warning' }, 'The text that you typed is discarded.'))) {
            return;
        }
        const content = new Uint8Array(await chosen.arrayBuffer());
        const { text } = await decodeValue(this.path, content);
        await this.#saveChecked({ encoding: 'base64', value: toBase64(content) }, text);
    }

    /** @param {{ encoding: 'text' | 'base64', value: string }} value @param {string | null} text null: it is binary */
    async #saveChecked(value, text) {
        if (!this.#wasJson || await confirmJson(text ?? '')) {
            await this.#save(value, text);
        }
    }

    /** @param {{ encoding: 'text' | 'base64', value: string }} value @param {string | null} mine as text, for a comparison */
    async #save(value, mine) {
        const typed = this.field.value;
        this.#mayHaveSaved = true;
        this.#saving = this.saveButton.disabled = this.file.disabled = true;
        const outcome = await this.writer.set(this.path, this.#revision, value);
        this.#saving = this.saveButton.disabled = this.file.disabled = false;

        // The drafts also have the text of an editor that was opened for this file in the meantime.
        const draft = this.app.drafts.get(this.path);
        if (outcome.kind === 'done' && draft && draft.text !== typed) {
            this.#continueAfter(outcome.revision);
        } else {
            this.#settle(outcome, value, mine);
        }
    }

    /** Keeps the text that was typed during a save. @param {number} revision */
    #continueAfter(revision) {
        this.#rebase(revision);
        this.#note(`Saved as revision ${integer(revision)}. What you typed after that is not saved yet.`);
    }

    /** @param {Outcome} outcome @param {{ encoding: 'text' | 'base64', value: string }} value @param {string | null} mine */
    #settle(outcome, value, mine) {
        if (outcome.kind === 'done') {
            this.app.announcer.say(`Saved as revision ${outcome.revision}`);
            this.done();
        } else if (outcome.kind === 'conflict') {
            void this.#showConflict(outcome, value, mine);
        } else if (outcome.kind === 'unknown') {
            if (mine !== null && !this.#unconfirmed.includes(mine)) {
                this.#unconfirmed.push(mine);
                this.#keepBase();
            }
            this.#note(`${outcome.message}. The change may or may not have been saved. Save again to make sure.`);
        } else {
            this.#note(outcome.message);
        }
    }

    /** @param {Extract<Outcome, { kind: 'conflict' }>} outcome @param {{ encoding: 'text' | 'base64', value: string }} value @param {string | null} mine */
    async #showConflict(outcome, value, mine) {
        if (outcome.directory) {
            this.#note(outcome.message);
            return;
        }
        const { current } = outcome;
        if (value.encoding === 'text') {
            // The user may have typed more while the save was under way.
            mine = fromEditable({ text: this.field.value, lineEnd: this.#lineEnd });
            value = { encoding: 'text', value: mine };
        }
        this.form.hidden = true;
        fill(this.theirs);
        const decoded = current && await loadValue(this.app.http, this.path, current);
        const leave = () => {
            fill(this.conflict);
            this.form.hidden = false;
        };
        if (current && this.#unconfirmed.some((text) => text === decoded?.text)) {
            // The file has the text of an earlier save whose reply was lost, so no other client's change is at stake.
            leave();
            this.#rebase(current.revision);
            if (mine === decoded?.text) {
                this.#settle({ kind: 'done', revision: current.revision }, value, mine);
            } else {
                await this.#save(value, mine);
            }
            return;
        }
        fill(this.conflict, createConflictView(this.path, mine, current, {
            takeTheirs: () => this.done(),
            keepEditing: () => {
                leave();
                if (current && typeof decoded?.text === 'string') {
                    // The user has seen their text, and merges it into the field.
                    fill(this.theirs, createTheirsView(current.revision, decoded.text));
                    this.#isEphemeral = current.ephemeral === true;
                    this.#drawLease(current);
                    this.#rebase(current.revision);
                }
                this.#note('Nothing was saved. Your text is still here.');
                this.focus();
            },
            useMine: () => {
                leave();
                this.#isEphemeral = current?.ephemeral === true;
                this.#drawLease(current);
                this.#rebase(current?.revision ?? 0);
                void this.#save(value, mine);
            },
        }, decoded, this.#isEphemeral));
        this.app.announcer.say('Not saved: the file has changed');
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

/** @param {string} text */
const isLarge = (text) => text.length > MAX_TEXT || text.split('\n').some((line) => line.length > MAX_LINE);
