// @ts-check
// Yours and theirs, side by side. Nothing has been changed yet; a person chooses what happens.

import { h } from '../../lib/dom.js';
import { integer } from '../../lib/format.js';
import { toLines } from '../../lib/lines.js';
import { isEncrypted } from '../../lib/value-format.js';
import { visible } from '../../lib/visible.js';
import { createDiffView } from './diff-view.js';
import { createLinesView } from './lines-view.js';

/** @typedef {import('../../types.js').FileAnswer} FileAnswer */

/**
 * @param {string} path
 * @param {string | null} mine null: it is binary
 * @param {FileAnswer | null} theirs null: they deleted it
 * @param {{ takeTheirs: () => void, keepEditing: () => void, useMine: () => void }} actions
 * @param {import('../../model/decoded-value.js').DecodedValue | null} decoded their whole value; null: they deleted it
 * @param {boolean} wasEphemeral whether the file had a lease when the editor opened it
 */
export function createConflictView(path, mine, theirs, actions, decoded, wasEphemeral) {
    const text = decoded?.text ?? null;
    const encrypted = theirs !== null && isEncrypted(theirs);
    const side = (/** @type {string} */ title, /** @type {string | null} */ value, /** @type {string} */ test, otherwise = 'A binary value.') =>
        h('section', { class: 'conflict-side', 'data-testid': test }, h('h3', {}, title), value === null
            ? h('p', { class: 'quiet value-notice' }, visible(otherwise))
            : createLinesView(toLines(value), (row, line) => row.append(visible(line.text)), { label: title, class: 'code' }));
    const heading = h('h2', { tabindex: -1 }, wasEphemeral && !theirs ? 'This file has expired or was deleted' : 'Another client changed this file');
    queueMicrotask(() => heading.focus());
    return h('div', { class: 'conflict', 'data-testid': 'conflict' }, heading,
        h('p', {}, theirs ? `${path} now has revision ${integer(theirs.revision)}. Your text is not saved yet.` : `${path} no longer exists. Your text is not saved yet.`),
        h('div', { class: 'conflict-sides' }, side('Yours, not saved', mine, 'yours'), side(theirs ? `Theirs, revision ${integer(theirs.revision)}` : 'Theirs', text, 'theirs', theirs ? decoded?.notice : 'Deleted.')),
        wasEphemeral && !theirs && h('p', { class: 'notice warning' }, 'The file was ephemeral. If you create it again, it has no lease and does not expire.'),
        text !== null && mine !== null && h('details', {}, h('summary', {}, 'Differences, from theirs to yours'), createDiffView(text, mine)),
        h('div', { class: 'editor-bar' },
            h('button', { type: 'button', class: 'button primary', on: { click: actions.keepEditing } }, 'Continue editing'),
            h('button', { type: 'button', class: 'button', on: { click: actions.takeTheirs } }, theirs ? 'Discard mine' : 'Discard mine, leave it deleted'),
            encrypted && h('span', { class: 'quiet' }, 'Your text cannot replace an encrypted value.'),
            !encrypted &&
            h('button', { type: 'button', class: 'button danger', 'data-testid': 'use-mine', on: { click: actions.useMine } },
                theirs ? `Replace revision ${integer(theirs.revision)} with mine` : 'Create it again with mine')));
}

/** Their text, which stays beside the field while the user merges it. @param {number} revision @param {string} text */
export function createTheirsView(revision, text) {
    const title = `Theirs, revision ${integer(revision)}, which saving replaces`;
    return h('section', { class: 'conflict-side', 'data-testid': 'merged' }, h('h3', {}, title),
        createLinesView(toLines(text), (row, line) => row.append(visible(line.text)), { label: title, class: 'code' }));
}
