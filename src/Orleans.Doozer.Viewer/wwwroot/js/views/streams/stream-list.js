// @ts-check
// The streams that have queued, failed or scheduled batches, below the totals and the commands of their providers.

import { arrange } from '../../lib/arrange.js';
import { h, set, setText } from '../../lib/dom.js';
import { about, integer, moment, plural } from '../../lib/format.js';
import { tableHead } from '../../lib/table.js';
import { visible } from '../../lib/visible.js';
import { AddressedFilter } from '../addressed-filter.js';
import { Summary } from '../summary.js';
import { redraw } from '../redraw.js';
import { DISCARD_WARNING, Repairs } from './repair.js';
import { createStreamFeed, ENTRIES_MAX } from './stream-feeds.js';
import {
    countBatches, createBadge, describeEncryption, describeProvider, describeUnexamined, displayName, linkToStream,
} from './stream-words.js';

/**
 * @typedef {import('./stream-feeds.js').Provider} Provider
 * @typedef {import('./stream-feeds.js').Stream} Stream
 * @typedef {import('./stream-feeds.js').StreamList} Report
 */

class ProviderBar {
    /** @type {{ provider: Provider, report: Report } | null} */
    #shown = null;

    name = h('span');
    totals = h('span');
    problem = h('span');
    buttons = h('div', { class: 'stream-actions' });
    element = h('div', { class: 'card stream-bar', 'data-testid': 'provider' },
        h('p', {}, this.name, this.totals, this.problem), this.buttons);

    /** @param {Repairs} repairs */
    constructor(repairs) {
        this.buttons.append(
            repairs.createButton('Retry all failed', 'retry', () => this.#describe('retry')),
            repairs.createButton('Discard all failed', 'discard', () => this.#describe('discard')));
    }

    /**
     * @param {Provider} provider
     * @param {Report} report
     */
    draw(provider, report) {
        this.#shown = { provider, report };
        redraw(this.name, [], () => ['Provider ', describeProvider(provider)]);
        setText(this.totals, `: ${countBatches(provider.backlog, 'queued')}, ${integer(provider.failed)} failed.`);
        setText(this.problem, provider.problem === undefined ? '' : ` Warning: ${provider.problem}.`);
        set(this.buttons, 'hidden', !provider.writable || provider.failed === 0);
    }

    /**
     * @param {'retry' | 'discard'} command
     * @returns {Omit<import('./repair.js').Request, 'command'>}
     */
    #describe(command) {
        const { provider, report } = /** @type {{ provider: Provider, report: Report }} */ (this.#shown);
        return {
            subject: countBatches(provider.failed, 'failed'),
            count: provider.failed,
            scope: ['This takes the failed batches of all streams of the provider ', describeProvider(provider),
                ', whatever the list is filtered by. Queued batches stay.'],
            warning: command === 'retry' ? report.retryWarning : DISCARD_WARNING,
            route: '/api/streams',
            parameters: { service: provider.service, provider: provider.provider, batches: 'failed', at: report.at },
        };
    }
}

class StreamRow {
    name = h('td', { class: 'stream-name' });
    status = h('td');
    backlog = h('td', { 'data-label': 'Queued' });
    failed = h('td', { 'data-label': 'Failed' });
    scheduled = h('td', { 'data-label': 'Scheduled' });
    age = h('td', { 'data-label': 'Age' });
    subscriber = h('td', { class: 'stream-text', 'data-label': 'Subscriber' });
    error = h('td', { class: 'stream-text', 'data-label': 'Last error' });
    element = h('tr', { 'data-testid': 'stream' },
        this.name, this.status, this.backlog, this.failed, this.scheduled, this.age, this.subscriber, this.error);

    /**
     * @param {Stream} report
     * @param {string} origin Distinguishes the stream from those of other providers.
     * @param {number} now
     */
    draw(report, origin, now) {
        const { stream, status, backlog, failed, age, failedAt, subscriber = '', lastError = '' } = report;
        redraw(this.name, [origin], () => [
            h('a', { href: linkToStream(report) }, displayName(stream)),
            origin !== '' && h('div', { class: 'quiet' }, visible(origin)),
        ]);
        const isAlsoOverdue = report.overdue > 0 && status !== 'overdue';
        redraw(this.status, [status, isAlsoOverdue], () => [createBadge(status), isAlsoOverdue && createBadge('overdue')]);
        setText(this.backlog, integer(backlog));
        setText(this.failed, integer(failed));
        redraw(this.scheduled, [report.scheduled, report.nextDue], () => [
            integer(report.scheduled),
            report.nextDue !== undefined && h('div', { class: 'quiet' }, `due ${moment(report.nextDue)}`),
        ]);
        const failure = failedAt === undefined ? '' : `failed ${about(Math.max(now - failedAt, 0))} ago`;
        setText(this.age, age === undefined ? failure : about(age));
        set(this.age, 'title', failedAt !== undefined && `Last failure at ${moment(failedAt)}`);
        redraw(this.subscriber, [subscriber], () => [subscriber !== '' && visible(subscriber)]);
        redraw(this.error, [lastError],
            () => (report.encrypted ? describeEncryption() : [lastError !== '' && visible(lastError)]));
    }
}

export class StreamList {
    /** @type {Map<string, ProviderBar>} */
    #bars = new Map();
    /** @type {Map<string, StreamRow>} */
    #rows = new Map();

    providers = h('div', { class: 'stream-providers dated' });
    unsearched = h('p', { class: 'notice', hidden: true, 'data-testid': 'unsearched' });
    rows = h('tbody');
    card = h('div', { class: 'card stream-list dated', hidden: true },
        h('table', { class: 'plain' },
            tableHead('Stream', 'Status', 'Queued', 'Failed', 'Scheduled', 'Age', 'Subscriber', 'Last error'), this.rows));

    /** @param {import('../../main.js').App} app */
    constructor(app) {
        this.app = app;
        this.filter = new AddressedFilter('Search by stream, status, provider, subscriber or error', 'Only streams that need attention',
            () => this.feed.refresh());
        this.feed = createStreamFeed(app.http, this.filter, () => this.#draw());
        this.repairs = new Repairs(app.http, () => this.feed.refresh());
        this.summary = new Summary(app.health, { 'data-testid': 'streams-summary' });
        this.element = h('div', { class: 'page streams' },
            h('div', { class: 'page-head' }, h('h1', {}, 'Streams'), this.summary.element),
            this.repairs.element, this.providers, this.filter.element, this.unsearched, this.card, this.filter.rest);
    }

    #draw() {
        const report = this.feed.list;
        const { providers, providerCount, streams, matching } = report;
        const unknown = this.feed.outdated || describeUnexamined(report.unexamined);
        this.summary.show(this.#describeCount(unknown), visible(unknown),
            providerCount > providers.length
                && ` Totals are shown for ${providers.length} of ${integer(providerCount)} providers.`);
        const unsearched = this.filter.search === '' ? 0 : report.encrypted;
        set(this.unsearched, 'hidden', unsearched === 0);
        redraw(this.unsearched, [unsearched],
            () => [`The search cannot cover ${countBatches(unsearched)}. `, ...describeEncryption()]);
        this.filter.isPartial = unknown !== '' || unsearched > 0;
        this.filter.count(streams.length, matching, streams.length < ENTRIES_MAX);
        set(this.providers, 'hidden', providers.length === 0);
        set(this.card, 'hidden', streams.length === 0);
        arrange(this.providers, this.#bars, providers, ({ service, provider }) => JSON.stringify([service, provider]),
            () => new ProviderBar(this.repairs), (bar, provider) => bar.draw(provider, report));
        arrange(this.rows, this.#rows, streams, ({ service, provider, stream }) => JSON.stringify([service, provider, stream]),
            () => new StreamRow(), (row, stream) => row.draw(stream, describeOrigin(stream, report), report.time));
    }

    /**
     * @param {string} unknown
     * @returns {string}
     */
    #describeCount(unknown) {
        const { count, problems } = this.feed.list;
        if (count > 0) {
            const attention = problems > 0 ? `, and ${plural(problems, 'needs', 'need')} attention` : '';
            return `${plural(count, 'stream has', 'streams have')} queued, failed or scheduled batches of events${attention}. `;
        }
        if (unknown !== '') {
            return '';
        }
        const scope = this.app.session.current.value?.token ? ' that this access token may read' : '';
        return `No stream${scope} has queued or failed events.`;
    }
}

/**
 * Names a stream's provider and service, as far as the list has several.
 * @param {Stream} stream
 * @param {Report} report
 * @returns {string}
 */
function describeOrigin({ service, provider }, { providers, providerCount }) {
    if (providerCount === 1) {
        return '';
    }
    const hasOneService = providers.length === providerCount && providers.every((other) => other.service === service);
    return hasOneService ? `Provider ${provider}` : `Provider ${provider} of the service ${service}`;
}
