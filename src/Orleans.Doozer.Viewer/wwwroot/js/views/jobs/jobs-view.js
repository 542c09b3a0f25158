// @ts-check
// The jobs of all applications: when each is due, who runs it, how it ended.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set } from '../../lib/dom.js';
import { plural } from '../../lib/format.js';
import { ListFilter } from '../../lib/list-filter.js';
import { tableHead } from '../../lib/table.js';
import { visible } from '../../lib/visible.js';
import { confirmForce } from './force-dialog.js';
import { JobFeed } from './job-feed.js';
import { COLUMNS, JobRow } from './job-row.js';
import { statusOf } from './job-status.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('./job-model.js').Job} Job
 * @typedef {import('./job-model.js').JobState} JobState
 */

class JobsView {
    title = 'Jobs';
    /** @type {Map<string, JobRow>} */
    #rows = new Map();
    /** The names of the jobs whose details are shown. @type {Set<string>} */
    #open = new Set();
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;
    /** @type {Set<string>} */
    #pinned = new Set();
    /** The names of the jobs in the page's address. @type {string[]} */
    #linked = [];

    summary = h('p', { 'data-testid': 'jobs-summary' }, 'Loading the jobs.');
    problem = h('p', { class: 'notice warning', hidden: true });
    filter = new ListFilter('Search by name', 'Only jobs that need attention', () => this.#draw());
    head = tableHead(...COLUMNS, h('span', { class: 'visually-hidden' }, 'Actions'));
    table = h('table', { class: 'plain' });
    card = h('div', { class: 'card jobs', hidden: true }, this.table);
    element = h('div', { class: 'page' }, h('div', { class: 'page-head' }, h('h1', {}, 'Jobs'), this.summary), this.problem, this.filter.element, this.card, this.filter.rest);

    /** @param {App} app */
    constructor(app) {
        this.app = app;
        this.feed = new JobFeed(app, 'jobs', () => this.#draw(), (problem) => this.#tell(problem));
    }

    /** @param {import('../../shell/router.js').Route} route */
    show({ query }) {
        this.#linked = query.getAll('job');
        this.#linked.forEach((name) => this.#open.add(name));
        if (this.#linked.length > 0) {
            this.filter.clear();
        }
        this.feed.start();
    }

    hide() {
        this.feed.stop();
        this.#pinned.clear();
        clearTimeout(this.#timer);
    }

    /** @param {Job} job */
    #toggle({ name }) {
        if (!this.#open.delete(name)) {
            this.#open.add(name);
        }
        this.#draw();
    }

    /** Deletes the claim that the user has seen, and never that of a later run. @param {Job} job */
    #abandon(job) {
        const path = job.path.replace(/state$/, 'claim');
        const revision = this.feed.model.revisionOf(path);
        confirmForce(job.name, () => void this.feed.guard(() => this.app.http.change('DELETE', '/api/file', { path, revision })));
    }

    #createRow() {
        return new JobRow({
            write: (job, state) => void this.#write(job, state),
            abandon: (job) => this.#abandon(job),
            toggle: (job) => this.#toggle(job),
        });
    }

    /** @param {Job} job @param {JobState} state */
    #write({ path, revision }, state) {
        return this.feed.guard(() => this.app.http.change('PUT', '/api/file', { path }, { revision, encoding: 'text', value: JSON.stringify(state) }));
    }

    /** @param {string} problem */
    #tell(problem) {
        set(this.problem, 'hidden', problem === '');
        fill(this.problem, visible(problem));
    }

    #draw() {
        const now = Date.now();
        const jobs = this.feed.model.jobs.map((job) => ({ job, status: statusOf(job, now) }));
        const problems = jobs.filter(({ status }) => status.problem !== '');

        // Jobs with problems come first. They stay there, so that a row does not move away while the user repairs its job.
        problems.forEach(({ job }) => this.#pinned.add(job.name));
        jobs.sort((left, right) => Number(this.#pinned.has(right.job.name)) - Number(this.#pinned.has(left.job.name)));

        // A job that a link names precedes them, because the list renders only its first rows.
        jobs.sort((left, right) => Number(this.#linked.includes(right.job.name)) - Number(this.#linked.includes(left.job.name)));
        const { unknown } = this.feed;
        this.filter.isPartial = unknown !== '';
        if (jobs.length === 0 && unknown !== '') {
            fill(this.summary, visible(unknown));
        } else if (jobs.length === 0 && this.app.session.current.value?.token) {
            fill(this.summary, 'There are no jobs that this access token may read.');
        } else if (jobs.length === 0) {
            fill(this.summary, 'There are no jobs. ', h('code', {}, 'doozer job NAME CRON -- COMMAND'), ' creates one, and so does an application with ', h('code', {}, 'AddScheduledJob'), '.');
        } else {
            fill(this.summary, plural(jobs.length, 'job'),
                problems.length > 0 && `, ${plural(problems.length, 'needs', 'need')} attention`,
                unknown !== '' && visible(`. ${unknown}`));
        }
        const canWrite = this.app.session.current.value?.access === 'write';
        const shown = this.filter.select(jobs, ({ job }) => job.name, ({ status }) => status.problem !== '');
        set(this.card, 'hidden', shown.length === 0);
        this.head.remove();
        arrange(this.table, this.#rows, shown, ({ job }) => job.path, () => this.#createRow(),
            (row, { job, status }) => row.draw(job, status, { now, canWrite, isOpen: this.#open.has(job.name) }));
        this.table.prepend(this.head);

        // A run exceeds its time limit without any change in the store.
        clearTimeout(this.#timer);
        if (this.element.isConnected) {
            this.#timer = setTimeout(() => this.#draw(), 1000);
        }
    }
}

/** @param {App} app */
export const create = (app) => new JobsView(app);
