// @ts-check
// Putting back what a file was at a revision: the comparison first, then one step that names what it replaces.

import { ApiError } from '../../api/http.js';
import { toBase64, toBytes } from '../../lib/bytes.js';
import { openDialog, revealFailure } from '../../lib/dialog.js';
import { fill, h } from '../../lib/dom.js';
import { integer } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { ABSENT, decodeValue } from '../../model/decoded-value.js';
import { createComparisonNotice } from './comparison-notice.js';
import { createDiffView } from './diff-view.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {{ revision: number, value: Uint8Array | null, ephemeral?: boolean, expires?: number, tombstone?: boolean }} State
 */

/** @type {State} */
const MISSING = { revision: 0, value: null };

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
    void compare(true);

    async function compare(isFirst = false) {
        button.disabled = true;
        try {
            const [now, then] = await Promise.all([readNow(app, path), read(app, path, { revision })]);
            const obstacle = findObstacle(now, then, app.health.current.value?.at ?? Date.now());
            if (obstacle !== null) {
                fill(comparison, h('p', { class: 'notice warning' }, obstacle));
                return;
            }
            replaced = now.revision;
            const restored = then.tombstone ? null : then.value;
            const before = now.value === null ? ABSENT : await decodeValue(path, now.value);
            const after = restored === null ? ABSENT : await decodeValue(path, restored);
            fill(comparison, h('p', {}, describeRestore(now, then)),
                createComparisonNotice(before, after) ?? (before.text === null || after.text === null
                    ? h('p', { class: 'empty' }, 'A binary value.') : createDiffView(before.text, after.text)));
            const isSame = now.value !== null && restored !== null && before.text !== null && toBase64(now.value) === toBase64(restored);
            if (isFirst && !isSame) {
                // The node's objections belong beside the comparison, before the user decides.
                await app.http.change('POST', '/api/restore', {}, { revision, files: [{ path, revision: replaced }], dryRun: true }).catch(tell);
            }
            button.disabled = isSame;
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
            revealFailure(note);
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

/**
 * Returns the reason for which the node would refuse the restore, or null.
 * @param {State} now
 * @param {State} then
 * @param {number} time
 * @returns {string | null}
 */
function findObstacle(now, then, time) {
    if (then.ephemeral && then.expires === undefined && !then.tombstone) {
        return 'This version cannot be restored, because it was ephemeral and the copy would never expire. To keep its value, create a new file.';
    }
    if (now.ephemeral && now.expires === undefined && !now.tombstone) {
        return 'This version cannot be restored, because the file is ephemeral now. Edit the file, or wait until it is gone.';
    }
    if (then.expires !== undefined && then.expires <= time && !then.tombstone) {
        return 'This version cannot be restored, because its deadline has passed. To keep its value, create a new file.';
    }
    if (then.tombstone && now.value === null) {
        return 'There is nothing to restore: this version is a cleared grain state, and the file is deleted now.';
    }
    return null;
}

/**
 * @param {State} now
 * @param {State} then
 * @returns {string}
 */
function describeRestore(now, then) {
    if (then.tombstone) {
        return 'This version is a cleared grain state, so restoring it deletes the file:';
    }
    if (now.value === null) {
        return 'The file is deleted now. This creates it again:';
    }
    return `What changes from now (revision ${integer(now.revision)}):`;
}

/**
 * @param {App} app
 * @param {string} path
 * @param {{ revision: number } | { fresh: true }} when
 * @returns {Promise<State>}
 */
async function read(app, path, when) {
    const file = await app.http.get('/api/file', { path, ...when });
    return { ...file, value: file.truncated ? await app.http.raw(path, file.at) : toBytes(file) };
}

/** @param {App} app @param {string} path @returns {Promise<State>} */
async function readNow(app, path) {
    try {
        return await read(app, path, { fresh: true });
    } catch (error) {
        if (error instanceof ApiError && error.status === 404) {
            return MISSING;
        }
        throw error;
    }
}
