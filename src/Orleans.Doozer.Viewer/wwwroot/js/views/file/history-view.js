// @ts-check
// What happened to one file: its kept versions, and the difference between any two of them.

import { ApiError } from '../../api/http.js';
import { createDecodedPreview } from '../../lib/decoded-preview.js';
import { fill, h, set } from '../../lib/dom.js';
import { bytes, integer, moment } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { isSecret, previewText } from '../../lib/preview.js';
import { visible } from '../../lib/visible.js';
import { ABSENT, exposesSecret, loadValue } from '../../model/decoded-value.js';
import { createComparisonNotice } from './comparison-notice.js';
import { createDiffView } from './diff-view.js';
import { openRestore } from './restore-dialog.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('../../model/file-model.js').Content} Content
 * @typedef {import('../../types.js').Version} Version
 * @typedef {import('../../types.js').HistoryAnswer} HistoryAnswer
 */

const PAGE = 50;
/** A file that changes all the time is asked for its history at most this often. */
const RELOAD_MS = 1000;

export class HistoryView {
    #path = '';
    /** @type {Content | null} */
    #seen = null;
    /** @type {Version[]} newest first */
    #versions = [];
    #more = false;
    #oldest = 0;
    #versioned = false;
    /** The version looked at; 0: the newest. */
    #chosen = 0;
    /** What it is compared with; 0: the version before it. */
    #base = 0;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;
    #loadedAt = 0;
    #showSecrets = false;
    #canWrite = false;
    /** The two revisions of the difference that is shown. */
    #compared = '';
    /** Whether the node knows no version of the file. */
    isEmpty = false;

    /** @param {App} app @param {() => void} onLoaded */
    constructor(app, onLoaded) {
        this.app = app;
        this.onLoaded = onLoaded;
        this.list = h('ol', { class: 'versions', 'aria-label': 'Versions, newest first', 'data-testid': 'versions' });
        this.note = h('p', { class: 'quiet versions-note' });
        this.bases = h('select', { 'aria-label': 'Compare with', on: { change: () => this.#compareWith(Number(this.bases.value)) } });
        this.diffHead = h('div', { class: 'diff-head' });
        this.diff = h('div', { class: 'diff-slot', 'data-testid': 'diff' });
        this.element = h('div', { class: 'history' }, h('div', { class: 'versions-side' }, this.list, this.note), h('div', { class: 'diff-side' }, this.diffHead, this.diff));
    }

    /**
     * @param {string} path
     * @param {Content} content Each read of the path loads the list again, because a missing file has no revision to compare.
     * @param {boolean} canWrite
     */
    show(path, content, canWrite) {
        if (path !== this.#path) {
            this.#path = path;
            this.#chosen = this.#base = 0;
            this.#versions = [];
            this.#seen = null;
            this.#showSecrets = false;
            this.#loadedAt = 0;
            this.isEmpty = false;
            [this.list, this.note, this.diffHead, this.diff].forEach((element) => fill(element));
        }
        if (canWrite !== this.#canWrite) {
            this.#canWrite = canWrite;
            void this.#drawDiff();
        }
        if (content !== this.#seen && content.kind !== 'loading') {
            this.#seen = content;
            clearTimeout(this.#timer);
            this.#timer = setTimeout(() => void this.#load(), Math.max(0, this.#loadedAt + RELOAD_MS - performance.now()));
        }
    }

    /** @param {number} [before] older ones than this are added; left out: starts over */
    async #load(before) {
        const path = this.#path;
        this.#loadedAt = performance.now();
        try {
            /** @type {HistoryAnswer} */
            const answer = await this.app.http.get('/api/history', { path, limit: PAGE, before });
            if (path !== this.#path) {
                return;
            }
            this.#versions = before === undefined ? joined(answer.versions, this.#versions) : [...this.#versions.filter((version) => version.revision >= before), ...answer.versions];
            this.#more = before === undefined && this.#versions.length > answer.versions.length ? this.#more : answer.more;
            this.#oldest = answer.oldest;
            this.#versioned = answer.versioned === true;
            this.isEmpty = this.#versions.length === 0;
            this.#draw();
            this.onLoaded();
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            if (path === this.#path) {
                fill(this.note, visible(error.message), ' ',
                    h('button', { type: 'button', class: 'button small', on: { click: () => void this.#load(before) } }, 'Try again'));
            }
        }
    }

    #draw() {
        const chosen = this.#chosenVersion;
        fill(this.list, ...this.#versions.map((version) => h('li', {}, h('button', {
            type: 'button', class: 'version', 'aria-pressed': String(version === chosen), on: { click: () => this.#choose(version.revision) },
        }, h('b', {}, integer(version.revision)), h('span', { class: `tag tag-${version.kind}` }, version.kind),
        createDecodedPreview(this.#path, version,
            (path, preview) => h('span', { class: 'preview' }, visible(previewText(path, preview, this.#showSecrets)))),
        version.beforeHistory && h('span', { class: 'quiet' }, 'before the history starts'),
        h('span', { class: 'quiet' }, version.time === undefined ? '' : moment(version.time)), h('span', {}, visible(version.author ?? ''))))));
        fill(this.note, this.#versions.length === 0 ? `No changes since revision ${integer(this.#oldest)}, where the history starts.`
            : this.#more ? h('button', { type: 'button', class: 'button small', on: { click: () => void this.#load(this.#versions.at(-1)?.revision) } }, 'Older versions')
                : this.#versioned ? 'This file is in a versioned directory. These are all of its retained versions.' : `The history starts at revision ${integer(this.#oldest)}.`);
        void this.#drawDiff();
    }

    get #chosenVersion() {
        return this.#versions.find((version) => version.revision === this.#chosen) ?? this.#versions[0];
    }

    get #baseVersion() {
        const chosen = this.#chosenVersion;
        return this.#versions.find((version) => version.revision === this.#base && version !== chosen) ?? this.#versions[this.#versions.indexOf(chosen) + 1];
    }

    /** @param {number} revision */
    #choose(revision) {
        const focus = document.activeElement?.closest('.version') !== null;
        this.#chosen = revision === this.#versions[0]?.revision ? 0 : revision;
        this.#showSecrets = true;
        this.#draw();
        if (focus) {
            this.list.querySelector('[aria-pressed="true"]')?.dispatchEvent(new Event('focus'));
            /** @type {HTMLElement | null} */ (this.list.querySelector('[aria-pressed="true"]'))?.focus();
        }
    }

    /** @param {number} revision */
    #compareWith(revision) {
        this.#base = revision;
        void this.#drawDiff();
    }

    async #drawDiff() {
        const chosen = this.#chosenVersion;
        const base = this.#baseVersion;
        if (!chosen) {
            fill(this.diffHead);
            fill(this.diff);
            return;
        }
        this.#drawBases(chosen);
        const isOld = chosen.kind === 'set' && chosen !== this.#versions[0];
        const isInHistory = chosen.revision >= Math.max(this.#oldest, this.app.live.status.value.oldestRevision ?? 0);
        fill(this.diffHead, h('span', {}, 'Revision ', h('b', {}, integer(chosen.revision)), ' compared with '), this.bases,
            isOld && this.#canWrite && h('button', {
                type: 'button', class: 'button small', 'data-testid': 'put-back', on: { click: () => openRestore(this.app, this.#path, chosen.revision, () => void this.#load()) },
            }, 'Restore this version'),
            isInHistory && h('a', { class: 'quiet-link', href: link('tree', this.#path, { revision: chosen.revision }) }, 'Show the whole tree at this revision'));
        const compared = `${base?.revision} ${chosen.revision}`;
        if (compared !== this.#compared) {
            this.#compared = compared;
            fill(this.diff);
        }
        if (!base && this.#more) {
            // The previous version is on the next page.
            await this.#load(chosen.revision);
            return;
        }
        const path = this.#path;
        const [before, after] = await Promise.all([base, chosen]
            .map((version) => (version?.kind === 'set' ? loadValue(this.app.http, path, version) : ABSENT)));
        if (path !== this.#path || chosen !== this.#chosenVersion || base !== this.#baseVersion) {
            return;
        }
        if (!this.#showSecrets
            && (isSecret(path, base) || isSecret(path, chosen) || exposesSecret(path, before) || exposesSecret(path, after))) {
            fill(this.diff, h('p', { class: 'empty' }, 'This value looks like a secret. ',
                h('button', { type: 'button', class: 'button small', on: { click: () => this.#choose(chosen.revision) } }, 'Show the differences')));
            return;
        }
        fill(this.diff, createComparisonNotice(before, after) ?? (before.text === null || after.text === null
            ? h('p', { class: 'empty' }, 'A binary value: ',
            `${describeSize(base)} before, ${describeSize(chosen)} now.`, describeBytes(before.inflated ?? before.stored, after.inflated ?? after.stored))
            : createDiffView(before.text, after.text)));
    }

    /** @param {Version} chosen */
    #drawBases(chosen) {
        const others = this.#versions.filter((version) => version !== chosen);
        fill(this.bases, h('option', { value: 0 }, 'the previous version'),
            ...others.map((version) => h('option', { value: version.revision }, `revision ${integer(version.revision)}`)));
        this.bases.value = others.some((version) => version.revision === this.#base) ? String(this.#base) : '0';
        set(this.bases, 'disabled', others.length === 0);
    }
}

/** @param {Version | undefined} version */
const describeSize = (version) => (version?.kind === 'set' ? bytes(version.length ?? 0) : 'nothing');

/** @param {Uint8Array | undefined} before @param {Uint8Array | undefined} after */
function describeBytes(before, after) {
    if (!before || before.length !== after?.length) {
        return '';
    }
    const offset = before.findIndex((byte, index) => byte !== after[index]);
    return offset < 0 ? ' The bytes are the same.' : ` They first differ at offset ${integer(offset)}.`;
}

/**
 * The newest page before what is known already, where the two meet; objects that are known stay the same.
 * @param {Version[]} newest
 * @param {Version[]} known
 */
function joined(newest, known) {
    const lowest = newest.at(-1)?.revision ?? 0;
    const meets = known.some((version) => version.revision === lowest);
    const same = newest.map((version) => known.find((other) => other.revision === version.revision && other.kind === version.kind) ?? version);
    return meets ? [...same, ...known.filter((version) => version.revision < lowest)] : same;
}
