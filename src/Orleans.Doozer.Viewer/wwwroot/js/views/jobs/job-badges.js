// @ts-check
// The label and the color of each status and outcome that the node reports for a job.

/** @typedef {{ label: string, tone: 'good' | 'active' | 'warn' | 'bad' | 'neutral' }} Badge */

/** @type {Map<string, Badge>} */
const BADGES = new Map([
    ['idle', { label: 'Idle', tone: 'good' }],
    ['pending', { label: 'Pending', tone: 'active' }],
    ['running', { label: 'Running', tone: 'active' }],
    ['timedOut', { label: 'Timed out', tone: 'bad' }],
    ['canceling', { label: 'Canceling', tone: 'warn' }],
    ['retrying', { label: 'Retrying', tone: 'bad' }],
    ['paused', { label: 'Paused', tone: 'warn' }],
    ['succeeded', { label: 'Succeeded', tone: 'good' }],
    ['failed', { label: 'Failed', tone: 'bad' }],
    ['canceled', { label: 'Canceled', tone: 'warn' }],
    ['interrupted', { label: 'Interrupted', tone: 'warn' }],
]);

/**
 * @param {string} name A job's status or an attempt's outcome. A later version may have stored an unknown outcome.
 * @returns {Badge}
 */
export const badgeOf = (name) => BADGES.get(name) ?? { label: 'Unknown', tone: 'neutral' };

/**
 * A job that does nothing looks healthy only if it has no problem.
 * @param {import('./job-feed.js').Job} job
 * @returns {Badge}
 */
export function badgeOfJob({ status, late, problem }) {
    if (late && status !== 'running' && status !== 'timedOut' && status !== 'canceling') {
        return { label: 'Late', tone: 'bad' };
    }
    const badge = badgeOf(status);
    return problem !== undefined && badge.tone === 'good' ? { ...badge, tone: 'warn' } : badge;
}
