// @ts-check
// A directory: what changed in it since a moment, and the way back as a whole.

import { ApiError } from '../../api/http.js';
import { AnswerTime } from '../../lib/answer-time.js';
import { fill, h } from '../../lib/dom.js';
import { integer, moment, plural } from '../../lib/format.js';
import { link, ROOT } from '../../lib/paths.js';
import { createPreview } from '../../lib/preview.js';
import { visible } from '../../lib/visible.js';
import { ABSENT, decodeValue } from '../../model/decoded-value.js';
import { createComparisonNotice } from './comparison-notice.js';
import { createDiffView } from './diff-view.js';
import { DirectoryLog } from './directory-log.js';
import { confirmRollback } from './rollback-dialog.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {{ path: string, change: 'created' | 'changed' | 'deleted', wasRevision?: number, wasLength?: number, revision?: number, time?: number, author?: string, was?: import('../../types.js').Value, now?: import('../../types.js').Value }} Difference
 * @typedef {{ revision: number } | { since: number } | { deletion: true }} Baseline
 * @typedef {{ at: number, path: string, from: number, count: number, short?: boolean, skipsMembership?: boolean, skipsStreams?: boolean, blocked?: string[], beforeTransaction?: number, mayDivideTransaction?: boolean, warnings: string[], writable: boolean, files: Difference[] }} Comparison
 */

const MINUTE = 60_000;
const SPANS = [['10 minutes', 10 * MINUTE], ['1 hour', 60 * MINUTE], ['1 day', 1440 * MINUTE], ['1 week', 10_080 * MINUTE], ['30 days', 43_200 * MINUTE]];

export class DirectoryView {
    #path = '';
    /** @type {number | null} */
    #revision = null;
    /** Counts the comparisons, so that a slow answer does not replace a later one. */
    #turn = 0;
    #isMissing = false;
    /** The earlier state of the comparison that is shown. @type {Baseline | null} */
    #baseline = null;

    time = new AnswerTime(() => this.#compareAgain());
    since = h('select', { 'data-testid': 'since' });
    revision = h('input', { type: 'number', class: 'time-field', min: 1, required: true, placeholder: 'revision', 'aria-label': 'Compare with this revision', 'data-testid': 'since-revision' });
    about = h('p', {});
    result = h('div', { class: 'since-result', role: 'status' });
    element = h('div', { class: 'directory' }, this.about,
        h('form', { class: 'since', on: { submit: (/** @type {Event} */ event) => this.#submit(event) } },
            h('label', {}, 'What changed since ', this.since), this.revision, h('button', { type: 'submit', class: 'button', 'data-testid': 'compare' }, 'Compare')),
        this.time.element, this.result);

    /**
     * @param {App} app
     * @param {() => void} onLoaded Called when it is known whether a missing path was a directory.
     */
    constructor(app, onLoaded) {
        this.app = app;
        this.onLoaded = onLoaded;
        this.log = new DirectoryLog(app, (revision) => void this.#undo(revision));
        this.element.append(this.log.element);
        fill(this.since, ...SPANS.map(([name, time]) => h('option', { value: time }, `${name} ago`)), h('option', { value: 0 }, 'revision'));
        this.since.addEventListener('change', () => this.#choose());
        this.#choose();
    }

    /** @param {string} path @param {number | null} revision null: live @param {number | null} count null: it does not exist */
    show(path, revision, count) {
        if (path !== this.#path || revision !== this.#revision) {
            this.#path = path;
            this.#revision = revision;
            this.#reset();
            this.#isMissing = false;
            if (revision !== null) {
                this.since.value = '0';
                this.revision.value = String(revision);
            }
            this.#choose();
        }

        // The pane removes this element while it shows something else, and the user may have changed the directory there.
        const hasReturned = this.element.parentNode === null;
        const wasMissing = this.#isMissing;
        this.#isMissing = count === null;
        if (this.#isMissing && (hasReturned || !wasMissing)) {
            void this.#showDeletion();
        } else if (hasReturned) {
            this.#refresh();
        }
        fill(this.about, count === null ? 'This path does not exist. If it was a directory, undo its deletion below. ' : `A directory with ${plural(count, 'entry', 'entries')}. `,
            h('a', { href: link('events', ROOT, { filter: `${path}/**` }) }, 'Watch its changes'));
    }

    #reset() {
        this.#turn++;
        this.#baseline = null;
        this.time.hide();
        fill(this.result);
        this.log.reset(this.#path);
    }

    #refresh() {
        if (this.log.isOpen) {
            void this.log.reload();
        }
        this.#compareAgain();
    }

    /** Offers to undo the whole deletion, which can span many pages of the list. */
    async #showDeletion() {
        this.#reset();
        const turn = this.#turn;
        await this.log.reload();
        if (turn === this.#turn && this.log.hasContent && this.#revision === null) {
            void this.#compare({ deletion: true });
        }
        this.onLoaded();
    }

    #compareAgain() {
        if (this.#baseline) {
            void this.#compare(this.#baseline);
        }
    }

    #choose() {
        this.revision.hidden = this.revision.disabled = this.since.value !== '0';
    }

    /** @param {Event} event */
    #submit(event) {
        event.preventDefault();
        const span = Number(this.since.value);

        // The node's clock has stamped the changes.
        const now = this.app.health.current.value?.at ?? Date.now();
        void this.#compare(span === 0 ? { revision: Number(this.revision.value) } : { since: now - span });
    }

    /** Compares with the state before a change, and before the rest of its transaction. @param {number} revision */
    async #undo(revision) {
        const found = await this.#compareWith(revision - 1);
        if (found?.beforeTransaction !== undefined) {
            await this.#compareWith(found.beforeTransaction);
        }
    }

    /** @param {number} revision */
    #compareWith(revision) {
        this.since.value = '0';
        this.revision.value = String(revision);
        this.#choose();
        this.revision.focus();
        return this.#compare({ revision });
    }

    /**
     * @param {Baseline} baseline
     * @returns {Promise<Comparison | null>} null if it failed or was superseded
     */
    async #compare(baseline) {
        const path = this.#path;
        const turn = ++this.#turn;
        fill(this.result, h('p', { class: 'quiet' }, 'Comparing…'));
        this.time.clear();
        this.#baseline = baseline;
        try {
            /** @type {Comparison} */
            const found = await this.app.http.get('/api/compare', { path, values: 'true', ...baseline });
            if (turn === this.#turn) {
                this.#draw(found, 'deletion' in baseline);
                return found;
            }
        } catch (error) {
            if (turn === this.#turn) {
                this.#tell(error);
            }
        }
        return null;
    }

    /** @param {Comparison} found @param {boolean} isDeletion */
    #draw(found, isDeletion) {
        this.time.show(found.at);
        const { files, count, from, short, blocked, skipsMembership, skipsStreams, mayDivideTransaction, warnings, writable } = found;
        const shortage = isDeletion
            ? 'The deletion may have started before the history does, so files may be missing here.'
            : 'The history does not go back that far: older changes are missing here.';
        fill(this.result,
            isDeletion && h('p', {}, 'This undoes the last deletion. To restore files that were deleted before it too, choose an earlier change below.'),
            short && h('p', { class: 'notice warning' }, shortage),
            ...warnings.map((warning) => h('p', { class: 'notice warning' }, 'Warning: ', visible(warning), '.')),
            mayDivideTransaction && h('p', { class: 'notice warning' }, 'This revision seems to be inside a transaction, so a restore may undo only a part of that.'),
            skipsMembership && h('p', { class: 'notice warning' }, 'The membership tables in /orleans are skipped, because a restore stops their running silos.'),
            skipsStreams && h('p', { class: 'notice warning' }, 'The stream events in /orleans-stream are skipped, because a restore loses and repeats events.'),
            h('p', { 'data-testid': 'since-summary' }, count === 0 ? `No ${blocked || skipsMembership || skipsStreams ? 'other ' : ''}differences.` : `${plural(count, 'file')} ${count === 1 ? 'is' : 'are'} different from revision ${integer(from)}.`),
            writable && count > 0 && h('button', { type: 'button', class: 'button danger', 'data-testid': 'restore-all', on: { click: () => this.#confirm(found) } },
                count === 1 ? 'Restore' : `Restore all ${integer(count)}`),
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
    #confirm(found) {
        confirmRollback(this.app, found, {
            restored: (revision) => {
                if (found.path !== this.#path) {
                    return;
                }
                this.#reset();
                fill(this.result, h('p', { class: 'notice', 'data-testid': 'since-summary' },
                    `Restored in revision ${integer(revision)}${found.blocked ? ', except where an ephemeral file is in the way' : ''}.`));
            },
            compareAgain: () => {
                // The failure can arrive after the user has gone to another page.
                if (found.path !== this.#path || !this.element.isConnected) {
                    this.app.router.go(link('history', found.path));
                    return;
                }
                void this.#compareWith(found.from);
            },
        });
    }

    /** @param {unknown} error */
    #tell(error) {
        if (!(error instanceof ApiError)) {
            throw error;
        }
        fill(this.result, h('p', { class: 'notice warning' }, visible(error.message)));
    }
}
