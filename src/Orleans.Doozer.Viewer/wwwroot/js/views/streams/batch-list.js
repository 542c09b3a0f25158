// @ts-check
// One stream: its queued, failed and scheduled batches, and the commands for them.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set } from '../../lib/dom.js';
import { about, integer, moment } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { AddressedFilter } from '../addressed-filter.js';
import { Summary } from '../summary.js';
import { BatchCard } from './batch-card.js';
import { redraw } from '../redraw.js';
import { DISCARD_WARNING, Repairs } from './repair.js';
import { createBatchFeed, ENTRIES_MAX } from './stream-feeds.js';
import {
    countBatches, createBadge, describeCause, describeEncryption, describeProvider, describeUnexamined, displayName, ENCRYPTED,
    HANG_ADVICE, linkToStream,
} from './stream-words.js';

/**
 * @typedef {import('./stream-feeds.js').StreamName} StreamName
 * @typedef {Omit<import('./repair.js').Request, 'command'>} Request
 */

export class BatchList {
    /** @type {Map<string, BatchCard>} */
    #cards = new Map();
    /** @type {StreamName} */
    #name = { service: '', provider: '', stream: '' };
    #hasOpenedFirst = false;

    back = h('a', { href: '/streams' }, 'All streams');
    heading = h('h1', { class: 'stream-name' });
    badge = h('span');
    provider = h('p');
    encryption = h('p', { class: 'notice', hidden: true, 'data-testid': 'encryption' });
    readOnly = h('p', { class: 'notice', hidden: true, 'data-testid': 'read-only' },
        "This session may not write the provider's files, so it cannot retry or discard batches. To do that, sign in with a "
        + 'secret or an access token that may.');
    cards = h('div', { class: 'stream-batches dated' });

    /** @param {import('../../main.js').App} app */
    constructor(app) {
        this.app = app;
        this.filter = new AddressedFilter('Search by batch ID', 'Only batches that need attention', () => this.feed.refresh());
        this.feed = this.#createFeed();
        this.repairs = new Repairs(app.http, () => this.feed.refresh());
        this.summary = new Summary(app.health, { 'data-testid': 'stream-summary' });
        this.retryFailed = this.repairs.createButton('Retry failed', 'retry',
            () => this.#describeFailed(this.feed.list.retryWarning));
        this.discardFailed = this.repairs.createButton('Discard failed', 'discard', () => this.#describeFailed(DISCARD_WARNING));
        this.discardAll = this.repairs.createButton('Discard all, including healthy', 'discard', () => this.#describeAll());
        const buttons = h('div', { class: 'stream-actions' }, this.retryFailed, this.discardFailed, this.discardAll);
        this.element = h('div', { class: 'page streams' },
            h('p', {}, this.back),
            h('div', { class: 'page-head' }, this.heading, this.badge, this.provider),
            h('div', { class: 'card stream-bar' }, this.summary.element, buttons),
            this.repairs.element, this.readOnly, this.encryption, this.filter.element, this.cards, this.filter.rest);
    }

    /**
     * Replaces everything that belongs to the previous stream.
     * @param {StreamName} name
     */
    select(name) {
        if (JSON.stringify(name) === JSON.stringify(this.#name)) {
            return;
        }
        this.#name = name;
        this.#hasOpenedFirst = false;
        this.repairs.clear();
        this.feed.stop();
        this.feed = this.#createFeed();
        fill(this.heading, displayName(name.stream));
        fill(this.provider, 'Provider ', describeProvider(name));
    }

    #createFeed() {
        return createBatchFeed(this.app.http, this.#name, this.filter, () => this.#draw());
    }

    #draw() {
        const report = this.feed.list;
        const { stream, batches, matching, writable } = report;
        const { backlog = 0, failed = 0 } = stream ?? {};
        const unknown = this.feed.outdated || describeUnexamined(report.unexamined);
        this.summary.show(describeStream(report, unknown), visible(unknown));
        redraw(this.badge, [stream?.status], () => [stream && createBadge(stream.status)]);
        set(this.encryption, 'hidden', report.encrypted === 0);
        redraw(this.encryption, [this.#name, report.encrypted], () => this.#describeEncrypted(report.encrypted));
        set(this.readOnly, 'hidden', writable || stream === undefined);
        set(this.retryFailed, 'hidden', !writable || failed === 0);
        set(this.discardFailed, 'hidden', !writable || failed === 0);
        set(this.discardAll, 'hidden', !writable || backlog === 0);
        this.filter.isPartial = unknown !== '' || (report.encrypted > 0 && this.#name.stream !== ENCRYPTED);
        this.filter.count(batches.length, matching, batches.length < ENTRIES_MAX);
        arrange(this.cards, this.#cards, batches, (batch) => batch.id, () => new BatchCard(this.app.http, this.repairs),
            (card, batch) => card.draw(batch, report));

        // The first batch is the one that needs attention, if any does.
        if (!this.#hasOpenedFirst && batches.length > 0) {
            this.#hasOpenedFirst = true;
            this.#cards.get(batches[0].id)?.toggle();
        }
    }

    /**
     * @param {number} count
     * @returns {import('../../lib/dom.js').Child[]}
     */
    #describeEncrypted(count) {
        if (this.#name.stream === ENCRYPTED) {
            return describeEncryption();
        }
        const link = h('a', { href: linkToStream({ ...this.#name, stream: ENCRYPTED }) }, countBatches(count, 'encrypted'));
        return [link, ' of the provider may belong to this stream. ', ...describeEncryption()];
    }

    /**
     * @param {string} warning
     * @returns {Request}
     */
    #describeFailed(warning) {
        const { stream, at } = this.feed.list;
        return {
            subject: countBatches(stream?.failed ?? 0, 'failed'),
            count: stream?.failed ?? 0,
            scope: ['This takes all failed batches of ', this.#describeName(), '. Queued batches stay.',
                this.#describeUncounted()],
            warning,
            route: '/api/stream',
            parameters: { ...this.#name, batches: 'failed', at },
        };
    }

    /** @returns {Request} */
    #describeAll() {
        const { stream, at } = this.feed.list;
        const { backlog = 0, failed = 0, scheduled = 0, blockedBy } = stream ?? {};
        return {
            subject: countBatches(backlog + failed),
            count: backlog + failed,
            scope: [
                `This takes ${integer(backlog)} queued and ${integer(failed)} failed batches of `, this.#describeName(), ', ',
                h('strong', {}, 'including healthy ones that only wait for their turn'),
                ', as ', h('code', {}, 'doozer streams discard --queued'), ' does. ',
                blockedBy !== undefined && 'To keep those, cancel, and discard only the blocking batch. ',
                'Batches that are published or that fail from now on stay.',
                scheduled > 0 && ' So do the scheduled ones.',
                this.#describeUncounted(),
            ],
            warning: DISCARD_WARNING,
            route: '/api/stream',
            parameters: { ...this.#name, batches: 'all', at },
        };
    }

    /** @returns {HTMLElement | false} */
    #describeUncounted() {
        return this.feed.list.unexamined > 0
            && h('strong', {}, ' The node did not examine all batches, so this may take more than it has counted.');
    }

    /** @returns {HTMLElement} */
    #describeName() {
        if (this.feed.list.stream?.encrypted) {
            return h('span', {}, h('strong', {}, 'all encrypted streams'), ' of the provider ', describeProvider(this.#name));
        }
        return h('span', {}, 'the stream ', h('strong', {}, displayName(this.#name.stream)));
    }
}

/**
 * @param {import('./stream-feeds.js').BatchList} report
 * @param {string} unknown
 * @returns {string}
 */
function describeStream({ stream, encrypted }, unknown) {
    if (stream === undefined && encrypted > 0) {
        return 'The state of this stream is unknown, because its provider has encrypted batches. ';
    }
    if (stream === undefined) {
        return unknown === '' ? 'This stream has no queued or failed events.' : '';
    }
    const { backlog, failed, age } = stream;
    const oldest = age === undefined ? '' : ` The oldest has been queued for ${about(age)}.`;
    const counts = `${countBatches(backlog, 'queued')}, ${integer(failed)} failed.`;
    return `${counts}${oldest}${describeDelay(stream)}${describeScheduled(stream)} `;
}

/**
 * @param {import('./stream-feeds.js').Stream} stream
 * @returns {string}
 */
function describeScheduled({ scheduled, overdue, nextDue }) {
    if (nextDue === undefined) {
        return '';
    }
    const count = ` ${countBatches(scheduled, 'scheduled')}, the first due ${moment(nextDue)}.`;
    if (overdue === 0) {
        return count;
    }
    return `${count} No silo has moved ${countBatches(overdue, 'overdue')} to the queue. Check that a silo of a release with `
        + 'scheduled events runs and adds this provider, and read its log.';
}

/**
 * @param {import('./stream-feeds.js').Stream} stream
 * @returns {string}
 */
function describeDelay({ status, blockedBy, waitsFor }) {
    if (blockedBy !== undefined) {
        return ` Batch ${blockedBy} blocks the later events of its stream.`;
    }
    if (waitsFor !== undefined) {
        return waitsFor.unanswered ? ` A subscriber does not answer. ${HANG_ADVICE}` : ` ${describeCause(waitsFor.cause)}`;
    }
    if (status === 'delayed') {
        return " No cause is recorded. If the backlog does not shrink, check that the application's silos run and add this "
            + 'provider, and read their logs.';
    }
    return '';
}
