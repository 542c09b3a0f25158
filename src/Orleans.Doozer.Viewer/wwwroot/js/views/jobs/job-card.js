// @ts-check
// One job: when it is due, who runs it, how it ended last. Made once, changed in place.

import { fill, h, set, setText } from '../../lib/dom.js';
import { link } from '../../lib/paths.js';
import { visible } from '../../lib/visible.js';
import { ask, pause, resume } from './job-model.js';

/**
 * @typedef {import('./job-model.js').Job} Job
 * @typedef {import('./job-model.js').JobState} JobState
 */

export class JobCard {
    /** @type {Job | null} */
    #job = null;

    name = h('a', { class: 'lock-name' });
    state = h('span', { class: 'badge', 'data-testid': 'job-state' });
    due = h('p', {});
    now = h('p', {});
    last = h('p', {});
    run = h('button', { type: 'button', class: 'button', on: { click: () => this.#change(ask) } }, 'Run now');
    pause = h('button', { type: 'button', class: 'button', on: { click: () => this.#change(this.#job?.state?.isPaused ? resume : pause) } });
    buttons = h('div', { class: 'lock-head' }, this.run, this.pause);
    element = h('article', { class: 'card lock', 'data-testid': 'job' },
        h('div', { class: 'lock-head' }, h('h2', {}, this.name), this.state), this.due, this.now, this.last, this.buttons);

    /** @param {(job: Job, state: JobState) => void} write */
    constructor(write) {
        this.write = write;
    }

    /** @param {Job} job @param {boolean} canWrite */
    draw(job, canWrite) {
        const { plan, next, turn, isPaused, last } = /** @type {JobState} */ (job.state);
        this.#job = job;
        set(this.name, 'href', link('tree', job.path));
        fill(this.name, visible(job.name));
        setText(this.state, job.claim !== null ? 'runs' : turn ? 'begins' : isPaused ? 'paused' : 'waits');
        fill(this.due, 'Due at ', h('code', {}, visible(plan.cron)), ' ', visible(plan.zone), isPaused || !next ? '' : `, next at ${time(next)}`);
        fill(this.now, ...(job.claim === null ? [] : ['Running since ', visible(job.claim)]));
        fill(this.last, ...(!last ? ['It has not run yet.'] : [`The run of ${time(last.turn.due)} `, ...(last.error ? ['failed: ', visible(last.error)] : ['ended well.'])]));
        set(this.last, 'hidden', !last && job.claim !== null);
        set(this.buttons, 'hidden', !canWrite);
        set(this.run, 'disabled', turn !== undefined);
        setText(this.pause, isPaused ? 'Resume' : 'Pause');
    }

    /** @param {(job: Job) => JobState} change */
    #change(change) {
        if (this.#job) {
            this.write(this.#job, change(this.#job));
        }
    }
}

/** @param {string} text */
const time = (text) => `${text.slice(0, 10)} ${text.slice(11, 19)} UTC`;
