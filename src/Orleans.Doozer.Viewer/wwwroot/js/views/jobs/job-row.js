// @ts-check
// One job in the table. It is updated in place, so that it keeps the focus and the selection.

import { fill, h, set, setText } from '../../lib/dom.js';
import { about, moment } from '../../lib/format.js';
import { visibleText } from '../../lib/visible.js';
import { badgeOf } from './job-badges.js';
import { describeDetails } from './job-details.js';

/**
 * @typedef {import('./job-feed.js').Job} Job
 * @typedef {object} Actions
 * @property {(job: Job, command: string, revision?: number) => void} send
 * @property {(job: Job) => void} abandon
 * @property {(job: Job) => void} toggle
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
     * @param {{ now: number, canWrite: boolean, isOpen: boolean }} view
     */
    draw(job, { now, canWrite, isOpen }) {
        const problem = job.problem ?? '';
        setText(this.note, visibleText(problem || describeActivity(job, now)));
        setText(this.next, describeNext(job, now));
        set(this.buttons, 'hidden', !canWrite);
        this.#drawButtons(job);

        const key = JSON.stringify([job.revision, job.status, job.running, problem, isOpen]);
        if (key === this.#drawn) {
            return;
        }
        this.#drawn = key;
        const { label, tone } = badgeOf(job.status);
        setText(this.name, visibleText(job.name));
        setText(this.badge, label);
        set(this.badge, 'data-tone', tone);
        set(this.note, 'data-tone', problem === '' ? 'neutral' : 'bad');
        set(this.note, 'title', visibleText(problem));
        setText(this.schedule, visibleText(job.cron));
        set(this.schedule, 'title', visibleText(job.zone));
        this.#drawRuns(job);
        set(this.name, 'aria-expanded', String(isOpen));
        set(this.detailsRow, 'hidden', !isOpen);
        fill(this.details, ...(isOpen ? describeDetails(job) : []));
    }

    /** @param {Job} job */
    #drawRuns({ history }) {
        const succeeded = history.filter((attempt) => attempt.outcome === 'succeeded');
        set(this.runs, 'aria-label', `${succeeded.length} of ${history.length} recent runs succeeded`);
        fill(this.runs, ...history.toReversed().map((attempt) => {
            const { label, tone } = badgeOf(attempt.outcome);
            return h('span', { 'data-tone': tone, title: `${label} at ${moment(attempt.ended)}` });
        }));
    }

    /** @param {Job} job */
    #drawButtons(job) {
        const { send, abandon, toggle } = this.actions;
        const offersForce = job.status === 'canceling' && job.running !== undefined;
        setText(this.run, job.hasRetry ? 'Run now, replacing the retry' : 'Run now');
        set(this.run, 'hidden', !job.canRun);
        set(this.cancel, 'hidden', !job.canCancel);
        setText(this.cancel, offersForce ? 'Force cancel' : 'Cancel');
        setText(this.pause, job.paused ? 'Resume' : 'Pause');
        this.row.onclick = () => toggle(job);
        this.run.onclick = () => send(job, 'run');
        this.pause.onclick = () => send(job, job.paused ? 'resume' : 'pause');
        this.cancel.onclick = (event) => {
            // This button replaces "Run now", so the second half of a double click must not cancel the new run.
            if (event.detail > 1) {
                return;
            }
            if (offersForce) {
                abandon(job);
            } else {
                // The revision keeps the command from canceling a later run than the user has seen.
                send(job, 'cancel', job.revision);
            }
        };
    }
}

/**
 * @param {Job} job
 * @param {number} now
 * @returns {string}
 */
function describeActivity({ running, history: [last] }, now) {
    if (running) {
        const elapsed = running.started === undefined ? '' : ` for ${about(Math.max(now - running.started, 0))}`;
        return `Running${elapsed} in ${running.owner}`;
    }
    return last ? `${badgeOf(last.outcome).label} ${about(Math.max(now - last.ended, 0))} ago` : 'No runs yet';
}

/**
 * @param {Job} job
 * @param {number} now
 * @returns {string}
 */
function describeNext({ next, retryAt }, now) {
    const at = retryAt ?? next;
    if (at === undefined) {
        return '';
    }
    return at > now ? `in ${about(at - now)}` : 'due';
}
