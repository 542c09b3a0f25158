// @ts-check
// Lists the changes below a directory, newest first, so that a person can find the one to undo.

import { ApiError } from '../../api/http.js';
import { createDecodedPreview } from '../../lib/decoded-preview.js';
import { fill, h } from '../../lib/dom.js';
import { integer, moment } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';

/**
 * @typedef {import('../../types.js').Value & { revision: number, kind: string, path: string, time?: number, author?: string }} Change
 */

const PAGE = 50;

export class DirectoryLog {
    #path = '';

    list = h('ul', { class: 'differences', 'data-testid': 'directory-log' });
    footer = h('div');
    element = h('div', { class: 'since-result' }, h('h3', {}, 'Changes, newest first'), this.list, this.footer);

    /**
     * @param {import('../../main.js').App} app
     * @param {(revision: number) => void} compare Compares the directory with a revision.
     */
    constructor(app, compare) {
        this.app = app;
        this.compare = compare;
    }

    /** @param {string} path */
    reset(path) {
        this.#path = path;
        fill(this.list);
        this.#offer('Show who changed what', undefined);
    }

    /** @param {string} label @param {number | undefined} before */
    #offer(label, before) {
        const load = () => void this.#load(before);
        fill(this.footer, h('button', { type: 'button', class: 'button', 'data-testid': 'show-log', on: { click: load } }, label));
    }

    /** @param {number | undefined} before */
    async #load(before) {
        const path = this.#path;
        fill(this.footer, h('p', { class: 'quiet' }, 'Loading…'));
        try {
            /** @type {{ changes: Change[] }} */
            const { changes } = await this.app.http.get('/api/log', { path, limit: PAGE, ...(before === undefined ? {} : { before }) });
            if (path !== this.#path) {
                return;
            }
            this.list.append(...changes.map((change) => this.#row(change)));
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

    /** @param {Change} change */
    #row(change) {
        const time = change.time === undefined ? '' : ` ${moment(change.time)}`;
        const compare = () => this.compare(change.revision - 1);
        return h('li', {},
            h('div', {}, h('span', { class: `tag tag-${change.kind}` }, change.kind), ' ', h('code', {}, visible(change.path)),
                h('span', { class: 'quiet' }, ` revision ${integer(change.revision)},${time} `, visible(change.author ?? ''))),
            h('div', { class: 'difference-values' }, change.kind === 'set' && createDecodedPreview(change.path, change),
                h('button', { type: 'button', class: 'button small', on: { click: compare } }, 'Preview undoing this and later changes')));
    }
}
