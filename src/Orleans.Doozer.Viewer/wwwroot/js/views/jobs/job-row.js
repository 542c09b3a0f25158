// @ts-check
// One job in the table. It is updated in place, so that it keeps the focus and the selection.

import { fill, h, set, setText } from '../../lib/dom.js';
import { about, moment } from '../../lib/format.js';
import { visibleText } from '../../lib/visible.js';
import { describeDetails } from './job-details.js';
import { ask, pause, resume } from './job-model.js';
import { cancel, findRetry, outcomeOf, stateOf } from './job-status.js';

/**
 * @typedef {import('./job-model.js').Job} Job
 * @typedef {import('./job-model.js').JobState} JobState
 * @typedef {import('./job-status.js').Status} Status
 * @typedef {{ write: (job: Job, state: JobState) => void, abandon: (job: Job) => void, toggle: (job: Job) => void }} Actions
 */

export const COLUMNS = ['Job', 'Status', 'Recent runs', 'Details', 'Schedule', 'Next run'];

export class JobRow {
    #drawn = '';

    name = h('button', { type: 'button', class: 'job-name' });
    badge = h('span', { class: 'badge', 'data-testid': 'job-state' });
    runs = h('div', { class: 'job-runs', role: 'img' });
    note = h('td', { class: 'job-note' });
    schedule = h('td', { class: 'code' });
    next = h('td', {});
    run = h('button', { type: 'button', class: 'button small' }, 'Run now');
    cancel = h('button', { type: 'button', class: 'button small danger' });
    pause = h('button', { type: 'button', class: 'button small' });
    buttons = h('div', { class: 'job-actions' }, this.run, this.cancel, this.pause);
    row = h('tr', { class: 'job-row' }, h('td', {}, this.name), h('td', {}, this.badge), h('td', {}, this.runs),
        this.note, this.schedule, this.next, h('td', {}, this.buttons));
    details = h('div', { class: 'job-details' });
    detailsRow = h('tr', {}, h('td', { colspan: COLUMNS.length + 1 }, this.details));
    element = h('tbody', { 'data-testid': 'job' }, this.row, this.detailsRow);

    /** @param {Actions} actions */
    constructor(actions) {
        this.actions = actions;
        this.buttons.addEventListener('click', (event) => event.stopPropagation());
    }

    /**
     * @param {Job} job
     * @param {Status} status
     * @param {{ now: number, canWrite: boolean, isOpen: boolean }} view
     */
    draw(job, status, { now, canWrite, isOpen }) {
        const state = stateOf(job);
        setText(this.note, visibleText(status.problem || describeActivity(status, now)));
        setText(this.next, describeNext(state, status, now));
        set(this.buttons, 'hidden', !canWrite);
        this.#drawButtons(job, status);

        const key = JSON.stringify([job.revision, job.claim, status.problem, isOpen]);
        if (key === this.#drawn) {
            return;
        }
        this.#drawn = key;
        setText(this.name, visibleText(job.name));
        setText(this.badge, status.badge.label);
        set(this.badge, 'data-tone', status.badge.tone);
        set(this.note, 'data-tone', status.problem === '' ? 'neutral' : 'bad');
        set(this.note, 'title', visibleText(status.problem));
        setText(this.schedule, visibleText(state.plan.cron));
        set(this.schedule, 'title', visibleText(`${state.plan.zone}`));
        this.#drawRuns(status);
        set(this.name, 'aria-expanded', String(isOpen));
        set(this.detailsRow, 'hidden', !isOpen);
        fill(this.details, ...(isOpen ? describeDetails(job, status) : []));
    }

    /** @param {Status} status */
    #drawRuns({ attempts }) {
        const succeeded = attempts.filter((attempt) => attempt.outcome === 'succeeded');
        set(this.runs, 'aria-label', `${succeeded.length} of ${attempts.length} recent runs succeeded`);
        fill(this.runs, ...attempts.toReversed().map((attempt) => {
            const { label, tone } = outcomeOf(attempt);
            return h('span', { 'data-tone': tone, title: `${label} at ${moment(Date.parse(attempt.ended))}` });
        }));
    }

    /**
     * @param {Job} job
     * @param {Status} status
     */
    #drawButtons(job, { isCanceling, running }) {
        const { turn, isPaused } = stateOf(job);
        const { write, abandon, toggle } = this.actions;
        const hasRetry = !Number.isNaN(findRetry({ ...stateOf(job), isPaused: false }));
        const canCancel = Boolean(turn) || hasRetry;
        setText(this.run, hasRetry ? 'Run now, replacing the retry' : 'Run now');
        set(this.run, 'hidden', Boolean(turn));
        set(this.cancel, 'hidden', !canCancel);
        set(this.cancel, 'disabled', isCanceling && !running);
        setText(this.cancel, isCanceling && running ? 'Force cancel' : 'Cancel');
        setText(this.pause, isPaused ? 'Resume' : 'Pause');
        this.row.onclick = () => toggle(job);
        this.run.onclick = () => write(job, ask(job));
        this.pause.onclick = () => write(job, isPaused ? resume(job) : pause(job));
        this.cancel.onclick = (event) => {
            // This button replaces "Run now", so the second half of a double click must not cancel the new run.
            if (event.detail > 1) {
                return;
            }
            if (isCanceling) {
                abandon(job);
            } else {
                write(job, cancel(job));
            }
        };
    }
}

/**
 * @param {Status} status
 * @param {number} now
 * @returns {string}
 */
function describeActivity({ running, attempts: [last] }, now) {
    if (running) {
        return `Running for ${about(Math.max(now - running.since, 0))} in ${running.owner}`;
    }
    return last ? `${outcomeOf(last).label} ${about(Math.max(now - Date.parse(last.ended), 0))} ago` : 'No runs yet';
}

/**
 * @param {JobState} state
 * @param {Status} status
 * @param {number} now
 * @returns {string}
 */
function describeNext({ next, isPaused }, { retryAt }, now) {
    const at = retryAt || Date.parse(isPaused ? '' : next ?? '');
    if (Number.isNaN(at)) {
        return '';
    }
    return at > now ? `in ${about(at - now)}` : 'due';
}
