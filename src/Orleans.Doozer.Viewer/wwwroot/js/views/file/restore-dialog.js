// @ts-check
// Putting back what a file was at a revision: the comparison first, then one step that names what it replaces.

import { ApiError } from '../../api/http.js';
import { toBase64 } from '../../lib/bytes.js';
import { openDialog } from '../../lib/dialog.js';
import { fill, h } from '../../lib/dom.js';
import { integer } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { ABSENT, decodeValue } from '../../model/decoded-value.js';
import { createComparisonNotice } from './comparison-notice.js';
import { createDiffView } from './diff-view.js';

/** @typedef {import('../../main.js').App} App */

/**
 * @param {App} app
 * @param {string} path
 * @param {number} revision
 * @param {() => void} done
 */
export function openRestore(app, path, revision, done) {
    let replaced = 0;
    /** Overrules the node's objection, for one attempt. */
    const override = h('input', { type: 'checkbox', 'data-testid': 'force' });
    const note = h('div', { role: 'alert' });
    const comparison = h('div', { class: 'restore-diff', 'data-testid': 'restore-diff' }, h('p', { class: 'quiet' }, 'Comparing with the current value.'));
    const button = h('button', { type: 'button', class: 'button primary', disabled: true, 'data-testid': 'confirm-restore', on: { click: () => void restore() } }, 'Restore');
    const dialog = openDialog(`Restore revision ${integer(revision)}?`, h('p', {}, h('code', { class: 'path' }, visible(path))), comparison, note,
        h('div', { class: 'editor-bar' }, button, h('button', { type: 'button', class: 'button', on: { click: () => dialog.close() } }, 'Cancel')));
    dialog.classList.add('wide');
    void compare();

    async function compare() {
        button.disabled = true;
        try {
            const [now, then] = await Promise.all([readNow(app, path), app.http.raw(path, revision)]);
            replaced = now.revision;
            const before = now.value === null ? ABSENT : await decodeValue(path, now.value);
            const after = await decodeValue(path, then);
            fill(comparison, h('p', {}, now.value === null ? 'The file is deleted now. This creates it again:' : `What changes from now (revision ${integer(now.revision)}):`),
                createComparisonNotice(before, after) ?? (before.text === null || after.text === null
                    ? h('p', { class: 'empty' }, 'A binary value.') : createDiffView(before.text, after.text)));
            button.disabled = now.value !== null && before.text !== null && toBase64(now.value) === toBase64(then);
        } catch (error) {
            tell(error);
        }
    }

    async function restore() {
        button.disabled = true;
        const force = override.checked;
        override.checked = false;
        try {
            const answer = await app.http.change('POST', '/api/restore', {}, { revision, files: [{ path, revision: replaced }], force });
            app.announcer.say(`Restored in revision ${answer.revision}`);
            dialog.close();
            done();
        } catch (error) {
            await compare();
            tell(error);
        }
    }

    /** @param {unknown} error */
    function tell(error) {
        if (!(error instanceof ApiError)) {
            throw error;
        }
        fill(note, h('p', { class: 'notice warning' }, visible(error.message)),
            ['plaintext', 'spelling', 'force'].includes(error.code) && h('label', { class: 'override' }, override, 'Restore it anyway'));
    }
}

/** @param {App} app @param {string} path @returns {Promise<{ revision: number, value: Uint8Array | null }>} */
async function readNow(app, path) {
    try {
        const { revision } = await app.http.get('/api/file', { path, fresh: 'true' });
        return { revision, value: await app.http.raw(path, revision) };
    } catch (error) {
        if (error instanceof ApiError && error.status === 404) {
            return { revision: 0, value: null };
        }
        throw error;
    }
}
