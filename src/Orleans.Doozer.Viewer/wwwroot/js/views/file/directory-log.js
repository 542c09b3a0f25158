// @ts-check
// Lists the changes below a directory, newest first, so that a person can find the one to undo.

import { ApiError } from '../../api/http.js';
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

    list = h('ul', { class: 'differences', 'data-testid': 'directory-log' });
    footer = h('div');
    element = h('div', { class: 'since-result' }, h('h3', {}, 'Changes, newest first'), this.list, this.footer);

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
        this.#turn++;
        this.#last = null;
        fill(this.list);
        this.#offer('Show who changed what', undefined);
    }

    /** @param {string} label @param {number | undefined} before */
    #offer(label, before) {
        const load = () => void this.load(before);
        fill(this.footer, h('button', { type: 'button', class: 'button', 'data-testid': 'show-log', on: { click: load } }, label));
    }

    /** @param {number} [before] */
    async load(before) {
        const path = this.#path;
        const turn = this.#turn;
        fill(this.footer, h('p', { class: 'quiet' }, 'Loading…'));
        try {
            /** @type {{ changes: Change[] }} */
            const { changes } = await this.app.http.get('/api/log', { path, limit: PAGE, ...(before === undefined ? {} : { before }) });
            if (turn !== this.#turn) {
                return;
            }
            changes.forEach((change) => this.#add(change));
            if (changes.length === PAGE) {
                this.#offer('Show earlier changes', changes[PAGE - 1].revision);
            } else {
                fill(this.footer, h('p', { class: 'quiet' }, 'No earlier changes are retained.'));
            }
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            fill(this.footer, h('p', { class: 'notice warning' }, visible(error.message)));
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
