// @ts-check
// The jobs of all applications: when each is due, who runs it, how it ended.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set } from '../../lib/dom.js';
import { plural } from '../../lib/format.js';
import { tableHead } from '../../lib/table.js';
import { visible } from '../../lib/visible.js';
import { AddressedFilter } from '../addressed-filter.js';
import { Summary } from '../summary.js';
import { JobFeed } from './job-feed.js';
import { COLUMNS, JobRow } from './job-row.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('./job-feed.js').Job} Job
 */

/** The highest limit that the node accepts. */
const JOBS_MAX = 1000;
/** The names are sent in the address of each request, whose length is limited. */
const CONTROLLED_MAX = 8;

class JobsView {
    title = 'Jobs';
    /** @type {Map<string, JobRow>} */
    #rows = new Map();
    /** The names of the jobs whose details are shown. @type {Set<string>} */
    #open = new Set();
    /** The names of the jobs that the user controlled last, which must stay in the list. @type {string[]} */
    #controlled = [];
    /** @type {Set<string>} */
    #pinned = new Set();
    /** The names of the jobs in the page's address. @type {string[]} */
    #linked = [];

    pageHead = h('div', { class: 'page-head' }, h('h1', {}, 'Jobs'));
    filter = new AddressedFilter('Search by name', 'Only jobs that need attention', () => this.feed.refresh());
    head = tableHead(...COLUMNS, h('span', { class: 'visually-hidden' }, 'Actions'));
    table = h('table', { class: 'plain' });
    card = h('div', { class: 'card jobs dated', hidden: true }, this.table);
    missing = h('p', { class: 'notice warning', hidden: true, 'data-testid': 'missing-job' });
    element = h('div', { class: 'page' }, this.pageHead, this.missing, this.filter.element, this.card, this.filter.rest);

    /** @param {App} app */
    constructor(app) {
        this.app = app;
        this.feed = new JobFeed(app.http, () => this.#query(), () => this.#draw());
        this.summary = new Summary(app.health, { 'data-testid': 'jobs-summary' });
        this.pageHead.append(this.summary.element);
        app.health.outdated.follow((reason) => {
            if (reason === '') {
                // The commands that failed during the outage can be repeated, and a request may still be waiting for its end.
                this.#rows.forEach((row) => row.command.clearFailure());
                this.feed.refresh();
            }
        });
    }

    /** @returns {import('./job-feed.js').JobQuery} */
    #query() {
        const { limit, search, onlyProblems } = this.filter;
        const first = [...this.#linked, ...this.#controlled];
        return { limit: Math.min(limit, JOBS_MAX), search, problems: onlyProblems, first };
    }

    /** @param {import('../../shell/router.js').Route} route */
    show({ query }) {
        this.#linked = query.getAll('job');
        this.#linked.forEach((name) => this.#open.add(name));
        this.filter.restore();
        this.feed.start();
    }

    hide() {
        this.feed.stop();
        this.#pinned.clear();
        this.#controlled = [];
    }

    /** @param {Job} job */
    #toggle({ name }) {
        if (!this.#open.delete(name)) {
            this.#open.add(name);
        }
        this.#draw();
    }

    #createRow() {
        return new JobRow({
            send: (job, command, run) => this.#send(job, command, run),
            toggle: (job) => this.#toggle(job),
        });
    }

    /** @param {Job} job @param {string} command @param {number} [run] */
    async #send({ name, path }, command, run) {
        this.#controlled = [...new Set([name, ...this.#controlled])].slice(0, CONTROLLED_MAX);
        try {
            await this.app.http.change('POST', '/api/job', { path, command, ...(run === undefined ? {} : { run }) });
        } finally {
            this.feed.refresh();
        }
    }

    #draw() {
        const { time: now, count, problems, matching } = this.feed.list;
        const jobs = this.feed.list.jobs.toSorted((left, right) => (left.path < right.path ? -1 : 1));

        // Jobs with problems come first. They stay there, so that a row does not move away while the user repairs its job.
        jobs.filter((job) => job.problem !== undefined).forEach((job) => this.#pinned.add(job.name));
        jobs.sort((left, right) => Number(this.#pinned.has(right.name)) - Number(this.#pinned.has(left.name)));

        // A job that a link names precedes them, because the list renders only its first rows.
        jobs.sort((left, right) => Number(this.#linked.includes(right.name)) - Number(this.#linked.includes(left.name)));
        const { unknown } = this.feed;
        this.filter.isPartial = unknown !== '';
        const isComplete = this.feed.outdated === '' && now > 0 && this.feed.list.unexamined === 0 && !this.filter.isActive;
        const missing = isComplete ? this.#linked.filter((name) => !jobs.some((job) => job.name === name)) : [];
        set(this.missing, 'hidden', missing.length === 0);
        fill(this.missing, visible(`There is no job ${missing.join(', ')} that you may read. It may have been removed.`));
        if (count === 0 && unknown !== '') {
            this.summary.show(visible(unknown));
        } else if (count === 0 && this.app.session.current.value?.token) {
            this.summary.show('There are no jobs that this access token may read.');
        } else if (count === 0) {
            this.summary.show('There are no jobs. ', h('code', {}, 'doozer job NAME CRON -- COMMAND'), ' creates one, and so does an application with ', h('code', {}, 'AddScheduledJob'), '.');
        } else {
            this.summary.show(plural(count, 'job'),
                problems > 0 && `, ${plural(problems, 'needs', 'need')} attention`,
                unknown !== '' && visible(`. ${unknown}`));
        }
        this.filter.count(jobs.length, matching, jobs.length < JOBS_MAX);
        set(this.card, 'hidden', jobs.length === 0);
        this.head.remove();
        arrange(this.table, this.#rows, jobs, (job) => job.path, () => this.#createRow(),
            (row, job) => row.draw(job, { now, isOpen: this.#open.has(job.name) }));
        this.table.prepend(this.head);
    }
}

/** @param {App} app */
export const create = (app) => new JobsView(app);
