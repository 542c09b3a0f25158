// @ts-check
// The jobs of all applications: when each is due, who runs it, how it ended.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set } from '../../lib/dom.js';
import { plural } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { JobCard } from './job-card.js';
import { JobFeed } from './job-feed.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('./job-model.js').Job} Job
 * @typedef {import('./job-model.js').JobState} JobState
 */

class JobsView {
    title = 'Jobs';
    /** @type {Map<string, JobCard>} */
    #cards = new Map();

    summary = h('p', { 'data-testid': 'jobs-summary' }, 'Loading the jobs.');
    problem = h('p', { class: 'notice warning', hidden: true });
    cards = h('div', { class: 'locks' });
    element = h('div', { class: 'page' }, h('div', { class: 'page-head' }, h('h1', {}, 'Jobs'), this.summary), this.problem, this.cards);

    /** @param {App} app */
    constructor(app) {
        this.app = app;
        this.feed = new JobFeed(app, 'jobs', () => this.#draw(), (problem) => this.#tell(problem));
    }

    show() {
        this.feed.start();
    }

    hide() {
        this.feed.stop();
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
        const jobs = this.feed.model.jobs;
        if (jobs.length === 0) {
            fill(this.summary, 'There are no jobs. ', h('code', {}, 'doozer job NAME CRON -- COMMAND'), ' creates one, and so does an application with ', h('code', {}, 'AddScheduledJob'), '.');
        } else {
            fill(this.summary, plural(jobs.length, 'job'));
        }
        const canWrite = this.app.session.current.value?.access === 'write';
        arrange(this.cards, this.#cards, jobs, (job) => job.path, () => new JobCard((job, state) => void this.#write(job, state)), (card, job) => card.draw(job, canWrite));
    }
}

/** @param {App} app */
export const create = (app) => new JobsView(app);
