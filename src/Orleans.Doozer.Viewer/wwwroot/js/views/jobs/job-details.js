// @ts-check
// The details of one job: its schedule, its current run and its history.

import { h } from '../../lib/dom.js';
import { duration, moment } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { tableHead } from '../../lib/table.js';
import { visible, visibleText } from '../../lib/visible.js';
import { badgeOf } from './job-badges.js';

/** @typedef {import('./job-feed.js').Attempt} Attempt */

/**
 * @param {import('./job-feed.js').Job} job
 * @returns {import('../../lib/dom.js').Child[]}
 */
export function describeDetails({ path, status, cron, zone, next, retryAt, heldRetryAt, running, history }) {
    const thrown = history.find((attempt) => attempt.exception);
    return [
        status === 'canceling' && h('p', { class: 'notice warning' },
            'The cancellation is requested, but the run has not stopped yet.'),
        h('p', {}, 'Schedule: ', h('code', {}, visible(cron)), visible(` (${zone}). `),
            next !== undefined && `Next run at ${moment(next)}. `,
            retryAt !== undefined && `Retry at ${moment(retryAt)}. `,
            heldRetryAt !== undefined && `Retry at ${moment(heldRetryAt)}, once the job is resumed. `,
            h('a', { href: link('tree', path) }, 'State file')),
        running && h('p', {}, 'Running', running.started !== undefined && ` since ${moment(running.started)}`, ' in ',
            h('strong', {}, visible(running.owner)), '.'),
        history.length > 0 && h('table', { class: 'plain' },
            tableHead('Started', 'Result', 'Duration', 'Attempt', 'Process', 'Error'),
            h('tbody', {}, ...history.map(describeAttempt))),
        thrown && h('h2', {}, `Exception at ${moment(thrown.ended)}`),
        thrown && h('pre', { class: 'code' }, `${thrown.exception}`.split(/\r?\n/).map((line) => visibleText(line)).join('\n')),
    ];
}

/**
 * @param {Attempt} attempt
 * @returns {HTMLElement}
 */
function describeAttempt(attempt) {
    const { label, tone } = badgeOf(attempt.outcome);
    const elapsed = Math.max(attempt.ended - attempt.started, 0);
    return h('tr', { 'data-testid': 'job-attempt' },
        h('td', {}, moment(attempt.started)),
        h('td', {}, h('span', { class: 'badge', 'data-tone': tone }, label)),
        h('td', {}, elapsed < 60_000 ? `${(elapsed / 1000).toFixed(1)} s` : duration(elapsed)),
        h('td', { 'data-label': 'Attempt' }, attempt.attempt, attempt.manual && ' (manual)'),
        h('td', {}, visible(attempt.owner ?? '')),
        h('td', {}, visible(attempt.error ?? '')));
}
