// @ts-check
// The details of one job: its schedule, its current run and its history.

import { h } from '../../lib/dom.js';
import { duration, moment } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { tableHead } from '../../lib/table.js';
import { visible, visibleText } from '../../lib/visible.js';
import { outcomeOf, stateOf } from './job-status.js';

/** @typedef {import('./job-status.js').Attempt} Attempt */

/**
 * @param {import('./job-model.js').Job} job
 * @param {import('./job-status.js').Status} status
 * @returns {import('../../lib/dom.js').Child[]}
 */
export function describeDetails(job, { attempts, running, retryAt, isCanceling, problem }) {
    const { plan, next, isPaused } = stateOf(job);
    const thrown = attempts.find((attempt) => attempt.exception);
    return [
        problem !== '' && h('p', { class: 'notice danger' }, visible(problem)),
        isCanceling && h('p', { class: 'notice warning' }, 'The cancellation is requested, but the run has not stopped yet.'),
        h('p', {}, 'Schedule: ', h('code', {}, visible(plan.cron)), visible(` (${plan.zone}). `),
            !isPaused && next && `Next run at ${moment(Date.parse(next))}. `,
            !Number.isNaN(retryAt) && `Retry at ${moment(retryAt)}. `,
            "Times are in this browser's time zone. ", h('a', { href: link('tree', job.path) }, 'State file')),
        running && h('p', {}, `Running since ${moment(running.since)} in `, h('strong', {}, visible(running.owner)), '.'),
        attempts.length > 0 && h('table', { class: 'plain' },
            tableHead('Started', 'Result', 'Duration', 'Attempt', 'Process', 'Error'),
            h('tbody', {}, ...attempts.map(describeAttempt))),
        thrown && h('h2', {}, `Exception at ${moment(Date.parse(thrown.ended))}`),
        thrown && h('pre', { class: 'code' }, `${thrown.exception}`.split(/\r?\n/).map((line) => visibleText(line)).join('\n')),
    ];
}

/**
 * @param {Attempt} attempt
 * @returns {HTMLElement}
 */
function describeAttempt(attempt) {
    const { label, tone } = outcomeOf(attempt);
    const began = Date.parse(attempt.began);
    const elapsed = Math.max(Date.parse(attempt.ended) - began, 0);
    return h('tr', { 'data-testid': 'job-attempt' },
        h('td', {}, moment(began)),
        h('td', {}, h('span', { class: 'badge', 'data-tone': tone }, label)),
        h('td', {}, elapsed < 60_000 ? `${(elapsed / 1000).toFixed(1)} s` : duration(elapsed)),
        h('td', {}, Number(attempt.turn.attempt), attempt.turn.count === 0 && ' (manual)'),
        h('td', {}, visible(`${attempt.owner}`)),
        h('td', {}, visible(`${attempt.error ?? ''}`)));
}
