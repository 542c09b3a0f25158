// @ts-check
// Derives a job's status from its files, by the same rules as the .NET client (JobRules and JobHistory).

import { about, moment } from '../../lib/format.js';

/**
 * @typedef {import('./job-model.js').Job} Job
 * @typedef {import('./job-model.js').JobState} JobState
 * @typedef {import('./job-model.js').Turn} Turn
 * @typedef {import('./job-model.js').End & { outcome: string, exception?: string }} Attempt
 * @typedef {{ label: string, tone: 'good' | 'active' | 'warn' | 'bad' | 'neutral' }} Badge
 *
 * @typedef {object} RunFields
 * @property {{ turn: Turn, began: string, owner: string, timeLimit?: string }} [started]
 * @property {{ turn: Turn, at: string, number: number }} [retry]
 * @property {{ turn: Turn, by: string }} [cancel]
 * @property {Attempt[]} [history]
 *
 * @typedef {object} Status
 * @property {Badge} badge
 * @property {string} problem Why the job needs attention, or an empty string.
 * @property {Attempt[]} attempts The recent attempts, newest first.
 * @property {{ owner: string, since: number } | null} running
 * @property {number} retryAt The time of the retry that the job waits for, or NaN.
 * @property {boolean} isCanceling
 */

const HISTORY_LENGTH = 10;
const LATE_MS = 60_000;

/** @type {Map<string, Badge>} */
const OUTCOMES = new Map([
    ['succeeded', { label: 'Succeeded', tone: 'good' }],
    ['failed', { label: 'Failed', tone: 'bad' }],
    ['canceled', { label: 'Canceled', tone: 'warn' }],
    ['interrupted', { label: 'Interrupted', tone: 'warn' }],
]);

/**
 * @param {Attempt} attempt
 * @returns {Badge}
 */
export const outcomeOf = (attempt) => OUTCOMES.get(attempt.outcome) ?? { label: 'Unknown', tone: 'neutral' };

/**
 * The model lists only jobs that have a state.
 * @param {Job} job
 * @returns {JobState}
 */
export const stateOf = (job) => /** @type {JobState} */ (job.state);

/**
 * @param {Job} job
 * @param {number} now
 * @returns {Status}
 */
export function statusOf(job, now) {
    const state = stateOf(job);
    const [since, ...owner] = (job.claim ?? '').split(' ');
    const running = job.claim === null ? null : { owner: owner.join(' ').trim(), since: Date.parse(since) };
    const attempts = listAttempts(state);
    const facts = { attempts, running, retryAt: findRetry(state), isCanceling: isSameRun(state.turn, state.cancel?.turn) };
    const overrun = running ? describeOverrun(state, now) : '';
    const problem = overrun || describeDelay(state, running !== null, now) || describeFailures(attempts);
    return { ...facts, problem, badge: chooseBadge(state, facts, overrun !== '') };
}

/**
 * Requests that the pending run be canceled, or drops the retry that the job waits for.
 * @param {Job} job
 * @returns {JobState}
 */
export function cancel(job) {
    const state = stateOf(job);
    return state.turn ? { ...state, cancel: { turn: state.turn, by: 'a web UI user' } } : { ...state, retry: undefined };
}

/**
 * @param {JobState} state
 * @param {Omit<Status, 'badge' | 'problem'>} facts
 * @param {boolean} isOverrunning
 * @returns {Badge}
 */
function chooseBadge(state, { attempts, running, retryAt, isCanceling }, isOverrunning) {
    if (isCanceling) {
        return { label: 'Canceling', tone: 'warn' };
    }
    if (running) {
        return isOverrunning ? { label: 'Timed out', tone: 'bad' } : { label: 'Running', tone: 'active' };
    }
    if (isPending(state)) {
        return { label: 'Pending', tone: 'active' };
    }
    if (!Number.isNaN(retryAt)) {
        return { label: 'Retrying', tone: 'bad' };
    }
    if (state.isPaused) {
        return { label: 'Paused', tone: 'warn' };
    }
    return attempts[0]?.error ? outcomeOf(attempts[0]) : { label: 'Idle', tone: 'good' };
}

/**
 * @param {JobState} state
 * @returns {boolean}
 */
const isPending = ({ turn, isPaused }) => Boolean(turn) && (!isPaused || turn?.attempt === 0 || turn?.count === 0);

/**
 * Compares times as values, because JavaScript and .NET format them differently.
 * @param {Turn | undefined} one
 * @param {Turn | undefined} other
 * @returns {boolean}
 */
const isSameRun = (one, other) => Date.parse(one?.first ?? '') === Date.parse(other?.first ?? '') && one?.count === other?.count;

/**
 * @param {Turn | undefined} one
 * @param {Turn | undefined} other
 * @returns {boolean}
 */
const isSameAttempt = (one, other) => isSameRun(one, other) && one?.attempt === other?.attempt;

/**
 * An earlier version records only its last run.
 * @param {JobState} state
 * @returns {Attempt[]}
 */
function listAttempts({ history, last, turn }) {
    const known = Array.isArray(history) ? history.filter((attempt) => attempt?.turn) : [];
    if (last?.turn && !isSameRun(known[0]?.turn, turn) && !known.some((attempt) => isSameAttempt(attempt.turn, last.turn))) {
        known.unshift({ ...last, outcome: last.error ? 'failed' : 'succeeded' });
    }
    return known.slice(0, HISTORY_LENGTH);
}

/**
 * @param {JobState} state
 * @returns {number}
 */
export function findRetry({ retry, turn, last, isPaused }) {
    if (!retry || turn || !isSameAttempt(retry.turn, last?.turn) || (isPaused && retry.turn.count > 0)) {
        return NaN;
    }
    return Date.parse(retry.at);
}

/**
 * @param {JobState} state
 * @param {number} now
 * @returns {string}
 */
function describeOverrun({ started, turn }, now) {
    const parts = /^(?:(\d+)\.)?(\d+):(\d+):([\d.]+)$/.exec(started?.timeLimit ?? '');
    if (!started || !parts || !isSameAttempt(started.turn, turn)) {
        return '';
    }
    const [days, hours, minutes, seconds] = parts.slice(1).map((part) => Number(part ?? 0));
    const limit = (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000;
    return now - Date.parse(started.began) >= limit ? `Still running after its time limit of ${about(limit)}` : '';
}

/**
 * @param {JobState} state
 * @param {boolean} isRunning
 * @param {number} now
 * @returns {string}
 */
function describeDelay(state, isRunning, now) {
    const scheduled = state.isPaused ? undefined : state.next;
    const due = Date.parse((isPending(state) && !isRunning ? state.turn?.first : scheduled) ?? '');
    const cause = isRunning ? 'the previous run has not finished' : 'no process is running it';
    return now - due > LATE_MS ? `Due since ${moment(due)}, but ${cause}` : '';
}

/**
 * A failure needs no attention if its retry succeeded, or if it is the only one and a later run succeeded.
 * @param {Attempt[]} attempts
 * @returns {string}
 */
function describeFailures(attempts) {
    const repaired = attempts.filter(({ outcome }) => outcome === 'succeeded').map(({ turn }) => turn.due);
    const failures = attempts.filter(({ outcome, turn }) => outcome === 'failed' && !repaired.includes(turn.due));
    if (failures.length > 1) {
        return `${failures.length} of the last ${attempts.length} runs failed: ${failures[0].error}`;
    }
    return attempts[0]?.outcome === 'failed' ? `The last run failed: ${attempts[0].error}` : '';
}
