// @ts-check
// The files that changed last. A file keeps its row, and so the focus, while other files change.

import { arrange } from '../../lib/arrange.js';
import { h, set, setText } from '../../lib/dom.js';
import { integer, moment } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { readable } from '../../lib/readable.js';
import { tableHead } from '../../lib/table.js';
import { visibleText } from '../../lib/visible.js';
import { redraw } from '../redraw.js';

/** @typedef {import('../../types.js').StoreEvent} StoreEvent */

class ChangeRow {
    when = h('td', { class: 'when' });
    file = h('td', { class: 'code' });
    change = h('td');
    author = h('td');
    element = h('tr', {}, this.when, this.file, this.change, this.author);

    /** @param {StoreEvent} change */
    draw(change) {
        const { path, time, revision, author = 'Unknown' } = change;
        setText(this.when, time === undefined ? `revision ${integer(revision)}` : moment(time));
        redraw(this.file, [path],
            () => [h('a', { href: link('history', path), title: 'View or restore earlier versions' }, readable(path))]);
        setText(this.change, describeKind(change));
        setText(this.author, visibleText(author));
    }
}

export class RecentChanges {
    /** @type {Map<string, ChangeRow>} */
    #rows = new Map();

    note = h('p');
    rows = h('tbody');
    table = h('table', { class: 'plain' }, tableHead('When', 'File', 'Change', 'By'), this.rows);
    element = h('div', { 'data-testid': 'first-changes' }, this.note, this.table);

    /**
     * @param {StoreEvent[]} changes
     * @param {string} note Why the list is empty or incomplete, or an empty string.
     */
    draw(changes, note) {
        setText(this.note, visibleText(note));
        set(this.note, 'hidden', note === '');
        set(this.note, 'class', changes.length === 0 ? 'quiet' : 'unknown');
        set(this.table, 'hidden', changes.length === 0);
        arrange(this.rows, this.#rows, changes, ({ path }) => path, () => new ChangeRow(), (row, change) => row.draw(change));
    }
}

/**
 * @param {StoreEvent} change
 * @returns {string}
 */
function describeKind({ kind, previous, changes = 1 }) {
    if (kind === 'delete') {
        return 'deleted';
    }
    if (previous === undefined) {
        return 'created';
    }
    return changes > 1 ? `written ${integer(changes)} times` : 'changed';
}
