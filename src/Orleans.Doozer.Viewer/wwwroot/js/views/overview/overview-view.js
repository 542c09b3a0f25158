// @ts-check
// The first look: can it write, which node is down, what changed last and by whom, who waits, what ends soon.

import { ApiError } from '../../api/http.js';
import { h } from '../../lib/dom.js';
import { about, bytes, integer, moment, plural } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { describeUnexamined } from '../locks/unexamined.js';
import { redraw } from '../redraw.js';
import { describeCapacity, drawCapacity } from '../space/capacity.js';
import { describeUnknown } from '../summary.js';
import { LinkList, remark } from './link-list.js';
import { RecentChanges } from './recent-changes.js';
import { Warnings } from './warnings.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('../../types.js').ClusterFrame} ClusterFrame
 * @typedef {import('../../types.js').ClusterNode} ClusterNode
 * @typedef {import('../../types.js').LocksFrame} LocksFrame
 * @typedef {import('../../types.js').StoreEvent} StoreEvent
 */

/** The list of changes is asked for at most this often, however much is written. */
const ASK_MS = 2000;
const CHANGES = 10;
const LOCKS = 8;

class OverviewView {
    title = 'Overview';
    #shown = false;
    #unfollow = () => {};
    /** The revision as of which the changes were last read. */
    #asked = -1;
    /** @type {ReturnType<typeof setInterval> | undefined} */
    #timer;
    /** @type {LocksFrame | null} */
    #locks = null;
    /** @type {StoreEvent[] | null} */
    #changes = null;
    /** Why the changes could not be read, or an empty string. */
    #changesProblem = '';

    verdict = h('section', { class: 'card first-look', 'aria-label': 'Write availability', 'data-testid': 'first-look' });
    nodes = h('div', { 'data-testid': 'first-nodes' });
    capacity = h('div', { class: 'plain-list', 'data-testid': 'first-capacity' });
    changes = new RecentChanges();
    waiting = new LinkList();

    /** @param {App} app */
    constructor(app) {
        this.app = app;
        this.warnings = new Warnings(app);
        this.element = h('div', { class: 'page overview' }, h('h1', { class: 'visually-hidden' }, 'Overview'), this.verdict,
            part('Nodes', this.nodes, '/cluster', 'Node details'),
            part('Capacity', this.capacity, '/space', 'What uses the space'),
            part('Warnings', h('div', { 'data-testid': 'first-soon' }, this.warnings.element)),
            part('Waiting', h('div', { 'data-testid': 'first-waiting' }, this.waiting.element), '/locks', 'All locks'),
            part('Recent changes', this.changes.element, '/events', 'All changes'));
        app.health.current.follow(() => this.#draw());
        app.health.outdated.follow(() => this.#draw());
    }

    show() {
        this.warnings.start();
        if (this.#shown) {
            return;
        }
        this.#shown = true;
        this.#locks = null;
        this.#changes = null;
        this.#unfollow = this.app.live.feed('locks', (frame) => {
            this.#locks = frame;
            this.#drawWaiting();
        });
        this.#draw();
        this.#asked = -1;
        this.#timer = setInterval(() => void this.#ask(), ASK_MS);
        void this.#ask();
    }

    hide() {
        this.#shown = false;
        this.#unfollow();
        this.warnings.stop();
        clearInterval(this.#timer);
    }

    #draw() {
        if (!this.#shown) {
            return;
        }
        const frame = this.app.health.current.value;
        if (frame) {
            this.#drawHealth(frame);
        } else {
            this.#drawUnknownHealth();
        }
        this.warnings.draw();
        this.#drawWaiting();
        this.#drawChanges();
    }

    /** @param {HTMLElement} element @param {string} text */
    #putText(element, text) {
        redraw(element, [text], () => [h('p', { class: 'quiet' }, visible(text))]);
    }

    #drawUnknownHealth() {
        const { silent, outdated } = this.app.health;
        const sentence = silent.value ? describeUnknown(outdated.value) : 'Loading the cluster status.';
        redraw(this.verdict, [sentence], () => [
            h('span', { class: 'first-dot', 'data-standing': 'unknown', 'aria-hidden': 'true' }), h('div', {}, h('h2', {}, sentence))]);
        [this.nodes, this.capacity].forEach((element) => this.#putText(element, silent.value ? 'Unknown.' : 'Loading.'));
    }

    /** @param {ClusterFrame} frame */
    #drawHealth(frame) {
        const { standing, sentence, nextStep = '', remedy = '', summary } = frame;
        redraw(this.verdict, [standing, sentence, nextStep, remedy, summary], () => [
            h('span', { class: 'first-dot', 'data-standing': standing, 'aria-hidden': 'true' }),
            h('div', {}, h('h2', {}, visible(sentence)), nextStep !== '' && h('p', {}, visible(nextStep)),
                remedy !== '' && h('details', {}, h('summary', {}, 'If that is not possible'), h('pre', { class: 'code' }, remedy)),
                h('p', { class: 'quiet' }, h('code', {}, 'doozer status'), ': ', visible(summary)))]);
        const nodes = [...frame.nodes].sort((a, b) => Number(b.voter ?? false) - Number(a.voter ?? false) || (a.name ?? a.node).localeCompare(b.name ?? b.node, 'en', { numeric: true }));
        const cells = (/** @type {ClusterNode} */ node) => [stateOf(node, frame.at), node.clusterRole, bytes(node.freeBytes)];
        redraw(this.nodes, nodes.map((node) => [node.node, node.needsAttention, cells(node)]),
            () => [h('table', { class: 'plain' }, h('thead', {}, h('tr', {}, ...['Node', 'Role', 'State', 'Disk'].map((name) => h('th', { scope: 'col' }, name)))),
                h('tbody', {}, ...nodes.map((node) => row(node, frame.at))))]);
        redraw(this.capacity, frame.capacity.map(describeCapacity), () => frame.capacity.map(drawCapacity));
    }

    async #ask() {
        const { revision, phase } = this.app.live.status.value;
        if (revision === undefined || revision === this.#asked || (phase !== 'live' && phase !== 'behind') || document.hidden) {
            return;
        }
        try {
            const { changes } = await this.app.http.get('/api/changes', { limit: CHANGES });
            this.#asked = revision;
            this.#changes = changes;
            this.#changesProblem = '';
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            this.#changesProblem = error.message;
        }
        this.#drawChanges();
    }

    #drawChanges() {
        const changes = this.#changes ?? [];
        const reason = this.app.health.outdated.value || this.#changesProblem;
        let note = '';
        if (reason !== '') {
            note = changes.length === 0 ? `Unknown: ${reason}.` : `Later changes may be missing: ${reason}.`;
        } else if (this.#changes === null) {
            note = 'Loading.';
        } else if (changes.length === 0) {
            const scope = this.app.session.current.value?.token ? ' that this access token may read' : '';
            note = `The history has no application changes${scope}.`;
        }
        this.changes.draw(changes, note);
    }

    #drawWaiting() {
        const outdated = this.app.health.outdated.value;
        if (outdated !== '' || this.#locks === null) {
            this.waiting.draw([remark(outdated === '' ? 'Loading the locks.' : describeUnknown(outdated))]);
            return;
        }
        const { locks, contended, at } = this.#locks;
        const lines = locks.filter((lock) => (lock.waiting ?? 0) > 0).slice(0, LOCKS).map((lock) => describeQueue(lock, at));
        if (contended > lines.length) {
            lines.push(remark(`These ${lines.length} of ${integer(contended)} contended locks have the most waiters.`));
        }
        const unknown = describeUnexamined(this.#locks);
        if (unknown !== '' || lines.length === 0) {
            lines.push(remark(unknown || 'No process is waiting for a lock.'));
        }
        this.waiting.draw(lines);
    }
}

/**
 * @param {import('../../types.js').LockInfo} lock
 * @param {number} now
 * @returns {import('./link-list.js').Line}
 */
function describeQueue(lock, now) {
    const link = { text: lock.name, href: `/locks?${new URLSearchParams({ search: lock.name })}` };
    return { link, text: `: ${plural(lock.waiting ?? 0, 'process waits', 'processes wait')}; ${holder(lock, now)}` };
}

/** @param {string} title @param {HTMLElement} body @param {string} [href] @param {string} [more] */
function part(title, body, href, more) {
    return h('section', { class: 'card part', 'aria-label': title }, h('div', { class: 'part-head' }, h('h2', {}, title), href && h('a', { href }, more)), body);
}

/** @param {ClusterNode} node @param {number} now */
function row(node, now) {
    return h('tr', { 'data-attention': String(node.needsAttention !== false) },
        h('td', {}, visible(node.name ?? node.node), node.self ? h('span', { class: 'self' }, 'this node') : null),
        h('td', {}, node.clusterRole ?? 'unknown'),
        h('td', { class: 'node-state' }, visible(stateOf(node, now))),
        h('td', {}, node.freeBytes === undefined ? '' : `${bytes(node.freeBytes)} free`));
}

/** @param {ClusterNode} node @param {number} now */
function stateOf(node, now) {
    if (node.awaySince !== undefined) {
        const time = now - node.awaySince;
        const since = time < 60_000 ? '' : `, ${about(time)} ago`;
        return `has not responded since ${node.awayLonger ? 'before ' : ''}${moment(node.awaySince)}${since}`;
    }
    return node.problem && node.state ? `${node.state.replace('-', ' ')}: ${node.problem}` : node.stateText ?? 'unknown';
}

/** @param {import('../../types.js').LockInfo} lock @param {number} now */
function holder({ queue }, now) {
    const first = queue[0];
    return first?.state === 'holds' || first?.state === 'shares'
        ? `${first.owner || 'an unknown owner'} holds it${first.since === undefined ? '' : ` and asked for it ${about(Math.floor((now - first.since) / 10_000) * 10_000)} ago`}` : 'it has no holder yet';
}

/** @param {App} app */
export const create = (app) => new OverviewView(app);
