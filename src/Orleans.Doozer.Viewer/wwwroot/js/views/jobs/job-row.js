// @ts-check
// One job in the table. It is updated in place, so that it keeps the focus and the selection.

import { Command } from '../../lib/command.js';
import { fill, h, set, setText } from '../../lib/dom.js';
import { about, moment } from '../../lib/format.js';
import { visibleName, visibleText } from '../../lib/visible.js';
import { redraw } from '../redraw.js';
import { confirmForce } from './force-dialog.js';
import { badgeOf, badgeOfJob } from './job-badges.js';
import { describeDetails } from './job-details.js';

/**
 * @typedef {import('./job-feed.js').Job} Job
 * @typedef {object} Actions
 * @property {(job: Job, command: string, run?: number) => Promise<void>} send
 * @property {(job: Job) => void} toggle
 */

export const COLUMNS = ['Job', 'Status', 'Recent runs', 'Details', 'Schedule', 'Next run'];

const TEXTS = {
    run: { progress: 'Requesting a run', failure: 'The run was not requested' },
    cancel: { progress: 'Canceling', failure: 'The run was not canceled' },
    pause: { progress: 'Pausing', failure: 'The job was not paused' },
    resume: { progress: 'Resuming', failure: 'The job was not resumed' },
};

export class JobRow {
    #drawn = '';

    name = h('button', { type: 'button', class: 'job-name' });
    badge = h('span', { class: 'badge', 'data-testid': 'job-state' });
    paused = h('span', { class: 'badge', 'data-tone': 'warn', 'data-testid': 'job-paused' }, 'Paused');
    runs = h('div', { class: 'job-runs', role: 'img' });
    note = h('td', { class: 'job-note' });
    schedule = h('td', { class: 'code' });
    next = h('td', { 'data-label': 'Next run' });
    run = h('button', { type: 'button', class: 'button small' }, 'Run now');
    cancel = h('button', { type: 'button', class: 'button small danger' });
    pause = h('button', { type: 'button', class: 'button small' });
    buttons = h('div', { class: 'job-actions' }, this.run, this.cancel, this.pause);
    command = new Command();
    row = h('tr', { class: 'job-row' }, h('td', {}, this.name), h('td', {}, this.badge, ' ', this.paused),
        h('td', {}, this.runs), this.note, this.schedule, this.next, h('td', {}, this.buttons));
    commandRow = h('tr', { class: 'job-command' }, h('td', { colspan: COLUMNS.length + 1 }, this.command.element));
    details = h('div', { class: 'job-details' });
    detailsRow = h('tr', {}, h('td', { colspan: COLUMNS.length + 1 }, this.details));
    element = h('tbody', { 'data-testid': 'job' }, this.row, this.commandRow, this.detailsRow);

    /** @param {Actions} actions */
    constructor(actions) {
        this.actions = actions;
        this.buttons.addEventListener('click', (event) => event.stopPropagation());
    }

    /**
     * @param {Job} job
     * @param {{ now: number, isOpen: boolean }} view
     */
    draw(job, { now, isOpen }) {
        const problem = describeProblem(job);
        setText(this.note, visibleText(problem || describeActivity(job, now)));
        setText(this.next, describeNext(job, now));
        set(this.buttons, 'hidden', !job.writable);
        this.#drawButtons(job);

        const key = JSON.stringify([job.revision, job.status, job.late, job.running, problem, isOpen]);
        if (key === this.#drawn) {
            return;
        }
        this.#drawn = key;
        const { label, tone } = badgeOfJob(job);
        redraw(this.name, [job.name], () => [visibleName(job.name)]);
        setText(this.badge, label);
        set(this.badge, 'data-tone', tone);

        // A paused job still runs on request, and its status then describes that run.
        set(this.paused, 'hidden', !job.paused || job.status === 'paused');
        set(this.note, 'data-tone', problem === '' ? 'neutral' : 'bad');
        setText(this.schedule, visibleText(`${job.cron} (${job.zone})`));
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
        const { send, toggle } = this.actions;
        const offersForce = job.status === 'canceling' && job.running !== undefined;
        setText(this.run, job.hasRetry ? 'Run now, replacing the retry' : 'Run now');
        set(this.run, 'hidden', !job.canRun);
        set(this.cancel, 'hidden', !job.canCancel);
        setText(this.cancel, offersForce ? 'Force cancel' : 'Cancel');
        setText(this.pause, job.paused ? 'Resume' : 'Pause');
        this.row.onclick = () => toggle(job);
        this.#bind(this.run, job, 'run');
        this.#bind(this.pause, job, job.paused ? 'resume' : 'pause');

        // The command names the run that the user has seen, so it cancels no later one, and the run's start is no conflict.
        if (offersForce) {
            this.command.bind(this.cancel, () => confirmForce(job.name, () => send(job, 'forceCancel', job.run)));
        } else {
            this.#bind(this.cancel, job, 'cancel', job.run);
        }
    }

    /**
     * @param {HTMLElement} button
     * @param {Job} job
     * @param {keyof typeof TEXTS} name
     * @param {number} [run]
     */
    #bind(button, job, name, run) {
        this.command.bind(button, () => this.command.run(button, TEXTS[name], () => this.actions.send(job, name, run)));
    }
}

/**
 * @param {Job} job
 * @returns {string}
 */
function describeProblem({ problem = '', warning = '', late }) {
    // The problem of a late job already includes the warning's remedy.
    return late ? problem : [problem, warning].filter((text) => text !== '').join('. ');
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
