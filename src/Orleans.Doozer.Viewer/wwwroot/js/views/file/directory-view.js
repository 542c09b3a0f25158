// @ts-check
// A directory: what changed in it since a moment, and the way back as a whole.

import { ApiError } from '../../api/http.js';
import { openDialog } from '../../lib/dialog.js';
import { fill, h } from '../../lib/dom.js';
import { integer, moment, plural } from '../../lib/format.js';
import { link, ROOT } from '../../lib/paths.js';
import { createPreview } from '../../lib/preview.js';
import { visible } from '../../lib/visible.js';
import { ABSENT, decodeValue } from '../../model/decoded-value.js';
import { toRestoreSteps } from '../../model/restore-steps.js';
import { createComparisonNotice } from './comparison-notice.js';
import { createDiffView } from './diff-view.js';
import { DirectoryLog } from './directory-log.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {{ path: string, change: 'created' | 'changed' | 'deleted', wasRevision?: number, wasLength?: number, revision?: number, time?: number, author?: string, was?: import('../../types.js').Value, now?: import('../../types.js').Value }} Difference
 * @typedef {{ at: number, path: string, from: number, count: number, short?: boolean, evicts?: boolean, skipsMembership?: boolean, skipsStreams?: boolean, blocked?: string[], files: Difference[] }} Comparison
 */

const MINUTE = 60_000;
const SPANS = [['10 minutes', 10 * MINUTE], ['1 hour', 60 * MINUTE], ['1 day', 1440 * MINUTE], ['1 week', 10_080 * MINUTE], ['30 days', 43_200 * MINUTE]];

export class DirectoryView {
    #path = '';
    /** @type {number | null} */
    #revision = null;

    since = h('select', { 'data-testid': 'since' });
    revision = h('input', { type: 'number', class: 'time-field', min: 1, placeholder: 'revision', 'aria-label': 'Compare with this revision', 'data-testid': 'since-revision' });
    about = h('p', {});
    result = h('div', { class: 'since-result', role: 'status' });
    element = h('div', { class: 'directory' }, this.about,
        h('form', { class: 'since', on: { submit: (/** @type {Event} */ event) => this.#submit(event) } },
            h('label', {}, 'What changed since ', this.since), this.revision, h('button', { type: 'submit', class: 'button', 'data-testid': 'compare' }, 'Compare')),
        this.result);

    /** @param {App} app */
    constructor(app) {
        this.app = app;
        this.log = new DirectoryLog(app, (revision) => this.#compareWith(revision));
        this.element.append(this.log.element);
        fill(this.since, ...SPANS.map(([name, time]) => h('option', { value: time }, `${name} ago`)), h('option', { value: 0 }, 'revision'));
        this.since.addEventListener('change', () => this.#choose());
        this.#choose();
    }

    /** @param {string} path @param {number | null} revision null: live @param {number} count */
    show(path, revision, count) {
        if (path !== this.#path || revision !== this.#revision) {
            this.#path = path;
            this.#revision = revision;
            fill(this.result);
            this.log.reset(path);
            if (revision !== null) {
                this.since.value = '0';
                this.revision.value = String(revision);
            }
            this.#choose();
        }
        fill(this.about, `A directory with ${plural(count, 'entry', 'entries')}. `, h('a', { href: link('events', ROOT, { filter: `${path}/**` }) }, 'Watch its changes'));
    }

    #choose() {
        this.revision.hidden = this.since.value !== '0';
    }

    /** @param {Event} event */
    #submit(event) {
        event.preventDefault();
        void this.#compare();
    }

    /** @param {number} revision */
    #compareWith(revision) {
        this.since.value = '0';
        this.revision.value = String(revision);
        this.#choose();
        this.revision.focus();
        void this.#compare();
    }

    async #compare() {
        const path = this.#path;
        const span = Number(this.since.value);
        // By the node's clock, which stamped the changes.
        const now = this.app.health.current.value?.at ?? Date.now();
        try {
            /** @type {Comparison} */
            const found = await this.app.http.get('/api/compare', { path, values: 'true', ...(span === 0 ? { revision: Number(this.revision.value) } : { since: now - span }) });
            if (path === this.#path) {
                this.#draw(found);
            }
        } catch (error) {
            this.#tell(error);
        }
    }

    /** @param {Comparison} found */
    #draw(found) {
        const { files, count, from, short, blocked, skipsMembership, skipsStreams } = found;
        const canWrite = this.app.session.canWrite;
        fill(this.result, short && h('p', { class: 'notice warning' }, 'The history does not go back that far: older changes are missing here.'),
            blocked && h('p', { class: 'notice warning' }, 'These files cannot be restored, because an ephemeral file is in their place: ', visible(blocked.join(', '))),
            skipsMembership && h('p', { class: 'notice warning' }, 'The membership tables in /orleans are skipped, because a restore stops their running silos.'),
            skipsStreams && h('p', { class: 'notice warning' }, 'The stream events in /orleans-stream are skipped, because a restore loses and repeats events.'),
            h('p', { 'data-testid': 'since-summary' }, count === 0 ? `No ${blocked || skipsMembership || skipsStreams ? 'other ' : ''}differences.` : `${plural(count, 'file')} ${count === 1 ? 'is' : 'are'} different from revision ${integer(from)}.`),
            canWrite && count > 0 && (count === files.length
                ? h('button', { type: 'button', class: 'button danger', 'data-testid': 'restore-all', on: { click: () => this.#confirm(found) } }, count === 1 ? 'Restore' : `Restore all ${integer(count)}`)
                : h('p', { class: 'quiet' }, `This page restores at most ${integer(files.length)} files. Choose a smaller directory, or use 'doozer rollback'.`)),
            h('ul', { class: 'differences' }, ...files.map((file) => this.#row(file, from))),
            files.length < count && h('p', { class: 'quiet' }, `and ${plural(count - files.length, 'more file')}`));
    }

    /** @param {Difference} file @param {number} from */
    #row(file, from) {
        const slot = h('div');
        const details = h('details', {}, h('summary', {}, h('span', { class: `tag tag-${file.change === 'deleted' ? 'delete' : 'set'}` }, file.change), ' ', h('code', {}, visible(file.path)),
            h('span', { class: 'quiet' }, file.time === undefined ? '' : ` ${moment(file.time)}`, file.author === undefined ? '' : ' ', visible(file.author ?? ''))), slot);
        details.addEventListener('toggle', () => {
            if (details.open && !slot.firstChild) {
                void this.#fillDiff(slot, file, from);
            }
        });
        return h('li', {}, details, h('div', { class: 'difference-values' },
            file.was && createPreview(file.path, file.was), file.was && file.now && h('span', { class: 'quiet' }, 'to'), file.now && createPreview(file.path, file.now)));
    }

    /** @param {HTMLElement} slot @param {Difference} file @param {number} from */
    async #fillDiff(slot, file, from) {
        const text = async (/** @type {number | undefined} */ exists, /** @type {number} */ revision) =>
            (exists === undefined ? ABSENT : decodeValue(file.path, await this.app.http.raw(file.path, revision)));
        try {
            const [was, now] = await Promise.all([text(file.wasRevision, from), text(file.revision, file.revision ?? 0)]);
            fill(slot, createComparisonNotice(was, now) ?? (was.text === null || now.text === null
                ? h('p', { class: 'quiet' }, 'A binary value.') : createDiffView(was.text, now.text)),
                h('a', { href: link('history', file.path) }, 'History of this file'));
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            fill(slot, h('p', { class: 'notice warning' }, visible(error.message)));
        }
    }

    /** @param {Comparison} found */
    #confirm({ files, from, path, evicts }) {
        const steps = toRestoreSteps(files, this.app.session.current.value?.maxValueBytes ?? Infinity);
        if (evicts && steps.length > 1) {
            fill(this.result, h('p', { class: 'notice warning', role: 'alert' },
                'Nothing was changed, because the first transactions would evict versions that the later ones need. Run ',
                h('code', {}, 'doozer rollback ', visible(path), ` --to ${from} --force`), ', which reads them all first.'));
            return;
        }
        const note = h('div', { role: 'alert' }, steps.length > 1 && h('p', { class: 'notice warning' },
            `This takes ${steps.length} transactions, so applications see a mix of both states until it completes. It stops at the first conflict, and can be repeated.`));
        const button = h('button', { type: 'button', class: 'button danger', 'data-testid': 'confirm-restore-all', on: { click: () => void restore() } }, 'Restore');
        const dialog = openDialog(`Restore ${plural(files.length, 'file')}?`,
            h('p', {}, steps.length === 1 ? 'In one transaction, everything below ' : 'Everything below ', h('code', { class: 'path' }, visible(path)), ` is restored to revision ${integer(from)}. Files that were created since are deleted.`),
            note, h('div', { class: 'editor-bar' }, button, h('button', { type: 'button', class: 'button', autofocus: true, on: { click: () => dialog.close() } }, 'Cancel')));
        const restore = async () => {
            button.disabled = true;
            let restored = 0;
            try {
                let answer;
                for (const step of steps) {
                    answer = await this.app.http.change('POST', '/api/restore', {}, { revision: from, files: step });
                    restored += step.length;
                }
                this.app.announcer.say(`Restored in revision ${answer.revision}`);
                dialog.close();
                this.log.reset(path);
                fill(this.result, h('p', { class: 'notice', 'data-testid': 'since-summary' }, `Restored in revision ${integer(answer.revision)}.`));
            } catch (error) {
                if (!(error instanceof ApiError)) {
                    throw error;
                }
                fill(note, h('p', { class: 'notice warning' }, visible(restored === 0 ? `${error.message}. Compare again.`
                    : `${integer(restored)} of ${plural(files.length, 'file')} were restored. The next transaction failed: ${error.message}. Compare again.`)));
            }
        };
    }

    /** @param {unknown} error */
    #tell(error) {
        if (!(error instanceof ApiError)) {
            throw error;
        }
        fill(this.result, h('p', { class: 'notice warning' }, visible(error.message)));
    }
}
