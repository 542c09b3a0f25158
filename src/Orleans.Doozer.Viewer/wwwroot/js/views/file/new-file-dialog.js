// @ts-check
// Creating a file: only where there is none.

import { openDialog, revealFailure } from '../../lib/dialog.js';
import { fill, h } from '../../lib/dom.js';
import { isPath } from '../../lib/paths.js';
import { ask } from '../../lib/question.js';
import { visible } from '../../lib/visible.js';
import { Writer } from '../../model/writer.js';

/** @typedef {import('../../main.js').App} App */

/** Where the draft is kept: no path is called so. */
const KEY = 'new file';

/** @param {App} app @param {string} start what the path begins with @param {(path: string) => void} done */
export function openNewFile(app, start, done) {
    const writer = new Writer(app.http);
    const kept = app.drafts.get(KEY);
    const path = h('input', { type: 'text', class: 'text-field code', value: start, spellcheck: 'false', autocomplete: 'off', required: true, 'data-testid': 'new-path' });
    const value = h('textarea', { class: 'editor-field code', rows: 8, spellcheck: 'false', 'data-testid': 'new-value' });
    const note = h('div', { role: 'alert' });
    const keep = () => (value.value === '' ? app.drafts.remove(KEY) : app.drafts.set(KEY, { revision: 0, text: `${path.value}\n${value.value}` }));
    const key = (/** @type {KeyboardEvent} */ event) => {
        if (event.key.toLowerCase() === 's' && (event.ctrlKey || event.metaKey) && !event.altKey) {
            event.preventDefault();
            form.requestSubmit();
        }
    };
    const form = h('form', { class: 'dialog-form', on: { submit: (/** @type {Event} */ event) => void save(event), input: keep, keydown: key } },
        h('label', {}, 'Path', path), h('label', {}, 'Value', value), note,
        h('div', { class: 'editor-bar' }, h('button', { type: 'submit', class: 'button primary', 'data-testid': 'create' }, 'Create'),
            h('button', { type: 'button', class: 'button', on: { click: () => void cancel() } }, 'Cancel')));
    if (kept) {
        const end = kept.text.indexOf('\n');
        [path.value, value.value] = [kept.text.slice(0, end), kept.text.slice(end + 1)];
        say('This is your earlier draft. It is not saved yet.');
    }
    const dialog = openDialog('New file', form);
    path.setSelectionRange(path.value.length, path.value.length);

    async function cancel() {
        if (value.value === '' || await ask('Discard your draft?', { action: 'Discard' }, h('p', {}, 'The file was not created.'))) {
            app.drafts.remove(KEY);
            dialog.close();
        }
    }

    /** @param {Event} event */
    async function save(event) {
        event.preventDefault();
        if (value.readOnly) {
            return;
        }
        const problem = describe(path.value);
        if (problem) {
            say(problem);
            return;
        }
        // The dialog closes on success, so it accepts no more text meanwhile.
        path.readOnly = value.readOnly = true;
        const outcome = await writer.set(path.value, 0, { encoding: 'text', value: value.value });
        path.readOnly = value.readOnly = false;
        if (outcome.kind === 'done') {
            app.drafts.remove(KEY);
            app.announcer.say(`Created in revision ${outcome.revision}`);
            dialog.close();
            done(path.value);
        } else if (outcome.kind === 'conflict') {
            say(outcome.current ? 'This file already exists. Nothing was changed. To edit it, cancel and open it.' : outcome.message);
        } else {
            say(outcome.kind === 'unknown' ? `${outcome.message}. The file may or may not have been created.` : outcome.message);
        }
    }

    /** @param {string} text */
    function say(text) {
        fill(note, h('p', { class: 'notice warning', 'data-testid': 'new-note' }, visible(text)));
        revealFailure(note);
    }
}

/** @param {string} path */
function describe(path) {
    if (!path.startsWith('/')) {
        return 'A path begins with "/".';
    }
    return path !== '/' && isPath(path) ? '' : 'Names are made of ASCII letters, digits and . - _ : @ + = , ~ % and are separated by single slashes.';
}
