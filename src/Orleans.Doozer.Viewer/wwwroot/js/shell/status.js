// @ts-check
// The dot: whether the cluster can write, and whether this page hears of it.

import { h, set, setText } from '../lib/dom.js';
import { integer } from '../lib/format.js';
import { canOpen } from './pages.js';

/**
 * @typedef {import('../main.js').App} App
 * @typedef {import('../api/live.js').Status} Status
 */

/** What the page says of the cluster, once it is connected. */
const STANDINGS = { good: 'live', warning: 'needs care', stopped: 'no writes' };

/** @param {App} app */
function words(app) {
    const { phase, behind } = app.live.status.value;
    switch (phase) {
        case 'live':
        case 'behind': {
            const frame = app.health.current.value;
            if (app.http.stale.value && !app.health.silent.value && frame?.standing !== 'stopped') {
                return 'no quorum';
            }
            return app.health.silent.value ? 'node not responding' : frame && frame.standing !== 'good' ? STANDINGS[frame.standing]
                : phase === 'behind' ? `behind by ${integer(behind)}` : frame ? STANDINGS.good : 'connected';
        }
        case 'waiting': return 'node not ready';
        case 'signedOut': return 'signed out';
        case 'connecting':
        case 'open': return 'connecting';
        default: return 'reconnecting';
    }
}

/** @param {App} app */
function standingOf(app) {
    if (app.health.outdated.value !== '') {
        return 'stopped';
    }

    // An access token may not receive the cluster's feed, but its heartbeats confirm the quorum.
    if (!canOpen(app.session.current.value, 'cluster')) {
        return 'good';
    }
    return app.health.current.value?.standing ?? 'unknown';
}

/** @param {App} app */
export function createStatus(app) {
    const text = h('span', { class: 'status-text' });
    const revision = h('span', { class: 'status-revision', title: 'The newest revision that this node has applied' });
    const element = h('div', { class: 'status', 'data-testid': 'status' }, h('span', { class: 'status-dot', 'aria-hidden': 'true' }), text, revision);
    let said = '';

    function draw() {
        const status = app.live.status.value;
        const now = words(app);
        set(element, 'data-phase', status.phase);
        set(element, 'data-standing', standingOf(app));
        setText(text, now);
        setText(revision, status.revision === undefined ? '' : `revision ${integer(status.revision)}`);
        // "behind by 12", "behind by 11", ... is for the eye only; of the cluster the line below tells.
        const connection = status.phase === 'live' || status.phase === 'behind' ? 'live' : now;
        if (status.phase !== 'open' && connection !== said) {
            if (said !== '') {
                app.announcer.say(`Connection: ${connection}`);
            }
            said = connection;
        }
    }

    app.live.status.follow(draw);
    app.health.current.follow(draw);
    app.health.outdated.follow(draw);
    return element;
}
