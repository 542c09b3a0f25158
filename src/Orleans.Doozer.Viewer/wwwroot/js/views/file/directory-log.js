// @ts-check
// Lists the changes below a directory, newest first, so that a person can find the one to undo.

import { ApiError } from '../../api/http.js';
import { AnswerTime } from '../../lib/answer-time.js';
import { createDecodedPreview } from '../../lib/decoded-preview.js';
import { fill, h } from '../../lib/dom.js';
import { integer, moment, plural } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';

/**
 * @typedef {import('../../types.js').Value & { revision: number, kind: string, path: string, time?: number, author?: string }} Change
 */

const PAGE = 50;

export class DirectoryLog {
    #path = '';
    /** Counts the resets, so that a slow answer is not added to a later list. */
    #turn = 0;
    /**
     * The last row, which the next page may continue.
     * @type {{ oldest: Change, files: HTMLElement, caption: HTMLElement } | null}
     */
    #last = null;

    /** Whether the list was requested since the last reset. */
    isOpen = false;
    /** Whether it is known to have changes, or has failed for another reason than a lack of permission. */
    hasContent = false;

    time = new AnswerTime(() => void this.reload());
    list = h('ul', { class: 'differences', 'data-testid': 'directory-log' });
    footer = h('div');
    element = h('div', { class: 'since-result' }, h('h3', {}, 'Changes, newest first'), this.time.element, this.list, this.footer);

    /**
     * @param {import('../../main.js').App} app
     * @param {(revision: number) => void} undo Compares the directory with its state before the change of a revision.
     */
    constructor(app, undo) {
        this.app = app;
        this.undo = undo;
    }

    /** @param {string} path */
    reset(path) {
        this.#path = path;
        this.isOpen = false;
        this.hasContent = false;
        this.#clear();
        this.time.hide();
        this.#offer('Show who changed what', () => this.reload());
    }

    /** Starts again with the newest changes. */
    async reload() {
        this.isOpen = true;
        this.#clear();
        this.time.clear();
        await this.#load();
    }

    #clear() {
        this.#turn++;
        this.#last = null;
        fill(this.list);
    }

    /** @param {string} label @param {() => Promise<void>} load */
    #offer(label, load) {
        fill(this.footer, h('button', { type: 'button', class: 'button', 'data-testid': 'show-log', on: { click: () => void load() } }, label));
    }

    /** @param {number} [before] */
    async #load(before) {
        const path = this.#path;
        const turn = this.#turn;
        fill(this.footer, h('p', { class: 'quiet' }, 'Loading…'));
        try {
            /** @type {{ at: number, changes: Change[] }} */
            const { at, changes } = await this.app.http.get('/api/log', { path, limit: PAGE, before });
            if (turn !== this.#turn) {
                return;
            }
            if (before === undefined) {
                this.hasContent = changes.length > 0;
                this.time.show(at);
            }
            changes.forEach((change) => this.#add(change));
            if (changes.length === PAGE) {
                this.#offer('Show earlier changes', () => this.#load(changes[PAGE - 1].revision));
            } else {
                fill(this.footer, h('p', { class: 'quiet' }, 'No earlier changes are retained.'));
            }
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            if (turn === this.#turn) {
                this.hasContent ||= error.status !== 403;
                this.#offer('Try again', () => this.#load(before));
                this.footer.prepend(h('p', { class: 'notice warning' }, visible(error.message)));
            }
        }
    }

    /**
     * Adds a change to the row of its transaction. This only arranges the list: the node decides where an undo starts.
     * @param {Change} change
     */
    #add(change) {
        const newer = this.#last?.oldest;
        if (!this.#last || change.time === undefined || change.time !== newer?.time || change.author !== newer.author) {
            this.#last = this.#createRow(change);
        }
        const { files, caption } = this.#last;
        this.#last.oldest = change;
        files.append(h('div', {},
            h('div', {}, h('span', { class: `tag tag-${change.kind}` }, change.kind), ' ', h('code', {}, visible(change.path)),
                h('span', { class: 'quiet' }, ` revision ${integer(change.revision)}`)),
            change.kind === 'set' && h('div', { class: 'difference-values' }, createDecodedPreview(change.path, change))));
        const count = files.childElementCount;
        const time = change.time === undefined ? '' : moment(change.time);
        fill(caption, count > 1 && `${plural(count, 'change')} committed together, `, time, ' ', visible(change.author ?? ''));
    }

    /** @param {Change} change */
    #createRow(change) {
        const row = { oldest: change, files: h('div'), caption: h('div', { class: 'quiet' }) };
        const undo = () => this.undo(row.oldest.revision);
        this.list.append(h('li', { class: 'commit' }, row.caption, row.files,
            h('button', { type: 'button', class: 'button small', on: { click: undo } }, 'Preview undoing this and later changes')));
        return row;
    }
}
