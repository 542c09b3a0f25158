// @ts-check
// One batch in its stream's list. It is updated in place, and requests its events only while it is open.

import { isAborted } from '../../api/http.js';
import { fill, h, set, setText } from '../../lib/dom.js';
import { about, bytes, moment } from '../../lib/format.js';
import { visible, visibleName } from '../../lib/visible.js';
import { describeBatch } from './batch-details.js';
import { redraw } from '../redraw.js';
import { DISCARD_WARNING } from './repair.js';
import { countBatches, createBadge, HANG_ADVICE } from './stream-words.js';

/**
 * @typedef {import('./stream-feeds.js').Batch} Batch
 * @typedef {import('./stream-feeds.js').BatchList} Report
 * @typedef {{ batch: Batch, report: Report }} Shown
 */

export class BatchCard {
    /** @type {Shown | null} */
    #shown = null;
    #isOpen = false;
    /** The files from which the details are read, or an empty string if they must be requested. */
    #requested = '';
    /** @type {AbortController | null} */
    #request = null;

    name = h('button', { type: 'button', class: 'job-name', 'aria-expanded': 'false', on: { click: () => this.toggle() } });
    badge = h('span');
    facts = h('span', { class: 'quiet' });
    timeout = h('p', { class: 'stream-text', 'data-testid': 'batch-timeout' });
    reason = h('p', { class: 'stream-text' });
    buttons = h('div', { class: 'stream-actions' });
    details = h('div', { class: 'batch-details', hidden: true });
    element = h('article', { class: 'card batch', 'data-testid': 'batch' },
        h('div', { class: 'batch-head' }, h('h2', {}, this.name), this.badge, this.facts, this.buttons),
        this.timeout, this.reason, this.details);

    /**
     * @param {import('../../api/http.js').Http} http
     * @param {import('./repair.js').Repairs} repairs
     */
    constructor(http, repairs) {
        this.http = http;
        this.retry = repairs.createButton('Retry', 'retry', () => this.#describe('retry'));
        this.buttons.append(this.retry, repairs.createButton('Discard', 'discard', () => this.#describe('discard')));
    }

    /**
     * @param {Batch} batch
     * @param {Report} report
     */
    draw(batch, report) {
        this.#shown = { batch, report };
        const { id, state, failure, name, grain } = batch;
        setText(this.name, `Batch ${id}`);
        setText(this.facts, describeFacts(batch, report.time));
        redraw(this.badge, [state], () => [createBadge(state)]);
        redraw(this.timeout, [name, grain], () => describeTimeout(batch));
        set(this.timeout, 'hidden', name === undefined);
        redraw(this.reason, [failure], () => [visible([failure?.subscriber, failure?.reason].filter(Boolean).join(': '))]);
        set(this.reason, 'hidden', failure === undefined || this.#isOpen);
        set(this.buttons, 'hidden', !report.writable);
        set(this.retry, 'hidden', state !== 'failed');
        const files = JSON.stringify([batch.path, batch.record, state]);
        if (this.#isOpen && files !== this.#requested) {
            this.#requested = files;
            void this.#load(batch);
        }
    }

    toggle() {
        const { batch, report } = /** @type {Shown} */ (this.#shown);
        this.#isOpen = !this.#isOpen;
        this.#requested = '';
        this.#request?.abort();
        set(this.name, 'aria-expanded', String(this.#isOpen));
        set(this.details, 'hidden', !this.#isOpen);
        fill(this.details, this.#isOpen && h('p', { class: 'quiet' }, 'Loading the events.'));
        this.draw(batch, report);
    }

    /** @param {Batch} batch */
    async #load({ path, state }) {
        this.#request?.abort();
        this.#request = new AbortController();
        try {
            const details = await this.http.get('/api/batch', { path, fresh: 'true' }, this.#request.signal);
            fill(this.details, ...describeBatch(details, state));
        } catch (error) {
            if (isAborted(error)) {
                return;
            }

            // The list's next reply repeats the request.
            this.#requested = '';
            const cause = error instanceof Error ? error.message : String(error);
            fill(this.details, h('p', { class: 'notice warning' }, visible(`The events are unknown (${cause}). Retrying.`)));
        }
    }

    /**
     * @param {'retry' | 'discard'} command
     * @returns {Omit<import('./repair.js').Request, 'command'>}
     */
    #describe(command) {
        const { batch, report } = /** @type {Shown} */ (this.#shown);
        return {
            subject: `batch ${batch.id}`,
            count: 1,
            scope: command === 'retry' ? ['This delivers only this batch again.'] : describeDiscard(batch, report),
            warning: command === 'retry' ? report.retryWarning : DISCARD_WARNING,
            route: '/api/batch',
            parameters: { path: batch.path },
        };
    }
}

/**
 * @param {Batch} batch
 * @returns {import('../../lib/dom.js').Child[]}
 */
function describeTimeout({ name, grain = '' }) {
    if (name === undefined) {
        return [];
    }
    return ['Timeout ', h('strong', {}, visibleName(name)), ' of the grain ', h('code', {}, visibleName(grain))];
}

/**
 * @param {Batch} batch
 * @param {number} now
 * @returns {string}
 */
function describeFacts({ published, failedAt, due, bytes: size }, now) {
    const when = (/** @type {number} */ time) => `${moment(time)} (${about(Math.max(now - time, 0))} ago)`;
    return [
        // The store keeps only the time at which a batch was last queued, which a retry renews.
        published !== undefined && `${due === undefined ? 'queued' : 'scheduled'} ${when(published)}`,
        failedAt !== undefined && `failed ${when(failedAt)}`,
        due !== undefined && `due ${moment(due)}`,
        bytes(size),
    ].filter(Boolean).join(', ');
}

/**
 * @param {Batch} batch
 * @param {Report} report
 * @returns {string[]}
 */
function describeDiscard({ state, due, failure }, { stream }) {
    const sentences = ['This deletes only this batch, with all of its events.'];
    if (state === 'failed') {
        return sentences;
    }
    if (due !== undefined) {
        return [...sentences, ` It has not failed, and is due ${moment(due)}.`];
    }
    if (state === 'queued') {
        sentences.push(' It is not known to have a problem.');
    }
    const lacksRoom = failure?.cause === 'noRoom';
    if (lacksRoom) {
        sentences.push(' It is healthy, and only waits for room.');
    } else if (state === 'waiting') {
        sentences.push(' It may be healthy, because the handler may be slow, or hang on an earlier batch.');
    }
    const others = (stream?.backlog ?? 1) - 1;
    if (others > 0) {
        sentences.push(` The ${countBatches(others, 'other queued')} will still be delivered.`);
    }
    if (state === 'waiting' && !lacksRoom) {
        sentences.push(` ${HANG_ADVICE}`);
    }
    return sentences;
}
