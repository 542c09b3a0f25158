// @ts-check
// The first look: can it write, which node is down, what changed last and by whom, who waits, what ends soon.

import { ApiError } from '../../api/http.js';
import { fill, h, set } from '../../lib/dom.js';
import { about, bytes, integer, moment, plural } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { readable } from '../../lib/readable.js';
import { visible } from '../../lib/visible.js';
import { JobFeed } from '../jobs/job-feed.js';
import { describeUnexamined } from '../locks/unexamined.js';
import { describeCapacity, drawCapacity } from '../space/capacity.js';
import { createTotalsFeed } from '../streams/stream-feeds.js';
import { describeProvider } from '../streams/stream-words.js';
import { describeUnknown } from '../summary.js';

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
const JOBS = 8;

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
    /** What is drawn; a second is no reason to take the focus away. @type {Map<HTMLElement, string>} */
    #drawn = new Map();

    verdict = h('section', { class: 'card first-look', 'aria-label': 'Write availability', 'data-testid': 'first-look' });
    nodes = h('div', { 'data-testid': 'first-nodes' });
    capacity = h('div', { class: 'plain-list', 'data-testid': 'first-capacity' });
    changes = h('div', { 'data-testid': 'first-changes' });
    waiting = h('div', { 'data-testid': 'first-waiting' });
    soon = h('div', { 'data-testid': 'first-soon' });
    element = h('div', { class: 'page overview' }, h('h1', { class: 'visually-hidden' }, 'Overview'), this.verdict,
        part('Nodes', this.nodes, '/cluster', 'Node details'),
        part('Capacity', this.capacity, '/space', 'What uses the space'),
        part('Warnings', this.soon),
        part('Waiting', this.waiting, '/locks', 'All locks'),
        part('Recent changes', this.changes, '/events', 'All changes'));

    /** @param {App} app */
    constructor(app) {
        this.app = app;
        this.jobs = new JobFeed(app.http, () => ({ limit: JOBS, problems: true }), () => this.#drawWarnings());
        this.streams = createTotalsFeed(app.http, () => this.#drawWarnings());
        app.health.current.follow(() => this.#draw());
        app.health.outdated.follow(() => this.#draw());
    }

    show() {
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
        this.jobs.start();
        this.streams.start();
        this.#draw();
        this.#asked = -1;
        this.#timer = setInterval(() => void this.#ask(), ASK_MS);
        void this.#ask();
    }

    hide() {
        this.#shown = false;
        this.#unfollow();
        this.jobs.stop();
        this.streams.stop();
        clearInterval(this.#timer);
    }

    /** @param {HTMLElement} element @param {string} key says whether anything is new @param {() => import('../../lib/dom.js').Child[]} make */
    #put(element, key, make) {
        if (this.#drawn.get(element) !== key) {
            this.#drawn.set(element, key);
            fill(element, ...make());
        }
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
        this.#drawWarnings();
        this.#drawWaiting();
        this.#drawChanges();
    }

    /** @param {HTMLElement} element @param {string} text */
    #putText(element, text) {
        this.#put(element, text, () => [h('p', { class: 'quiet' }, visible(text))]);
    }

    #drawUnknownHealth() {
        const { silent, outdated } = this.app.health;
        const sentence = silent.value ? describeUnknown(outdated.value) : 'Loading the cluster status.';
        this.#put(this.verdict, sentence, () => [
            h('span', { class: 'first-dot', 'data-standing': 'unknown', 'aria-hidden': 'true' }), h('div', {}, h('h2', {}, sentence))]);
        [this.nodes, this.capacity].forEach((element) => this.#putText(element, silent.value ? 'Unknown.' : 'Loading.'));
    }

    /** @param {ClusterFrame} frame */
    #drawHealth(frame) {
        const { standing, sentence, nextStep = '', remedy = '', summary } = frame;
        this.#put(this.verdict, [standing, sentence, nextStep, remedy, summary].join('\n'), () => [
            h('span', { class: 'first-dot', 'data-standing': standing, 'aria-hidden': 'true' }),
            h('div', {}, h('h2', {}, visible(sentence)), nextStep !== '' && h('p', {}, visible(nextStep)),
                remedy !== '' && h('details', {}, h('summary', {}, 'If that is not possible'), h('pre', { class: 'code' }, remedy)),
                h('p', { class: 'quiet' }, h('code', {}, 'doozer status'), ': ', visible(summary)))]);
        const nodes = [...frame.nodes].sort((a, b) => Number(b.voter ?? false) - Number(a.voter ?? false) || (a.name ?? a.node).localeCompare(b.name ?? b.node, 'en', { numeric: true }));
        const cells = (/** @type {ClusterNode} */ node) => [stateOf(node, frame.at), node.clusterRole, bytes(node.freeBytes)];
        this.#put(this.nodes, JSON.stringify(nodes.map((node) => [node.node, node.needsAttention, cells(node)])),
            () => [h('table', { class: 'plain' }, h('thead', {}, h('tr', {}, ...['Node', 'Role', 'State', 'Disk'].map((name) => h('th', { scope: 'col' }, name)))),
                h('tbody', {}, ...nodes.map((node) => row(node, frame.at))))]);
        this.#put(this.capacity, frame.capacity.map(describeCapacity).join(), () => frame.capacity.map(drawCapacity));
    }

    #drawWarnings() {
        const frame = this.app.health.current.value;
        const soon = (frame?.nodes ?? [])
            .flatMap((node) => (node.notices ?? []).map((notice) => [node.name ?? node.node, notice]));
        const { silent, outdated } = this.app.health;
        if (silent.value) {
            this.#putText(this.soon, 'Unknown.');
            return;
        }
        const list = outdated.value === '' ? this.jobs.list : { jobs: [], problems: 0 };
        const jobs = list.jobs.map(({ name, problem = '' }) => [name, problem]);
        const more = list.problems - jobs.length;
        const unknownJobs = outdated.value === '' ? this.jobs.unknown : `The state of the jobs and streams is unknown, because ${outdated.value}.`;
        const providers = outdated.value === '' ? this.streams.list.providers.filter(({ problem }) => problem !== undefined) : [];
        const unknownStreams = outdated.value === '' ? this.streams.outdated : '';
        const unknown = [unknownJobs, unknownStreams, describeSilentNodes(frame)].filter((text) => text !== '');
        if (this.app.session.current.value?.token) {
            unknown.push('Only the jobs and streams that this access token may read are examined.');
        }
        this.#put(this.soon, JSON.stringify([soon, jobs, more, providers, unknown]), () => (soon.length + jobs.length + providers.length + unknown.length === 0
            ? [h('p', { class: 'quiet' }, 'No job or stream event has failed or is late, and no certificate expires within two weeks.')]
            : [h('ul', { class: 'plain-list' }, ...soon.map(([name, notice]) => h('li', {}, ...(notice.includes(name) ? [] : [h('strong', {}, visible(name)), ': ']), visible(notice))),
                ...jobs.map(([name, problem]) => h('li', { class: 'notice warning' },
                    'Job ', h('a', { href: `/jobs?job=${encodeURIComponent(name)}` }, visible(name)), ' ', visible(problem))),
                more > 0 && h('li', {}, h('a', { href: '/jobs' }, plural(more, 'more job'))),
                ...providers.map((provider) => h('li', { class: 'notice warning' },
                    h('a', { href: '/streams' }, 'Streams'), ' of the provider ', describeProvider(provider), ': ', provider.problem)),
                ...unknown.map((text) => h('li', { class: 'quiet' }, visible(text))))]));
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
        const unknown = reason === '' ? '' : `Later changes may be missing: ${reason}.`;
        if (this.#changes === null || (changes.length === 0 && unknown !== '')) {
            this.#putText(this.changes, reason === '' ? 'Loading.' : `Unknown: ${reason}.`);
            return;
        }
        this.#put(this.changes, JSON.stringify([unknown, changes.map(({ path, revision }) => [path, revision])]), () => (changes.length === 0
            ? [h('p', { class: 'quiet' }, `The history has no application changes${this.app.session.current.value?.token ? ' that this access token may read' : ''}.`)]
            : [unknown !== '' && h('p', { class: 'unknown' }, visible(unknown)), h('table', { class: 'plain' }, h('thead', {}, h('tr', {}, ...['When', 'File', 'Change', 'By'].map((name) => h('th', { scope: 'col' }, name)))),
                h('tbody', {}, ...changes.map((change) => h('tr', {},
                    h('td', { class: 'when' }, change.time === undefined ? `revision ${integer(change.revision)}` : moment(change.time)),
                    h('td', { class: 'code' }, h('a', { href: link('history', change.path), title: 'View or restore earlier versions' }, readable(change.path))),
                    h('td', {}, change.kind === 'delete' ? 'deleted' : change.previous === undefined ? 'created' : (change.changes ?? 1) > 1 ? `written ${integer(change.changes)} times` : 'changed'),
                    h('td', {}, visible(change.author ?? 'Unknown'))))))]));
    }

    #drawWaiting() {
        const outdated = this.app.health.outdated.value;
        if (outdated !== '') {
            this.#putText(this.waiting, describeUnknown(outdated));
            return;
        }
        const locks = (this.#locks?.locks ?? []).filter((lock) => (lock.waiting ?? 0) > 0).slice(0, LOCKS);
        const now = this.#locks?.at ?? Date.now();
        const rows = locks.map((lock) => ({ name: lock.name, href: '/locks', text: `${plural(lock.waiting ?? 0, 'process', 'processes')} ${lock.waiting === 1 ? 'waits' : 'wait'}; ${holder(lock, now)}` }));
        const unknown = this.#locks === null ? 'Loading the locks.' : describeUnexamined(this.#locks);
        const contended = this.#locks?.contended ?? 0;
        this.#put(this.waiting, JSON.stringify([rows, contended, unknown]), () => (rows.length === 0 ? [h('p', { class: 'quiet' }, unknown || 'No process is waiting for a lock.')]
            : [h('ul', { class: 'plain-list' }, ...rows.map(({ name, href, text }) => h('li', {}, h('a', { href }, visible(name)), ': ', visible(text))),
                contended > rows.length && h('li', { class: 'quiet' }, `These ${rows.length} of ${integer(contended)} contended locks have the most waiters.`),
                unknown !== '' && h('li', { class: 'quiet' }, unknown))]));
    }
}

/** @param {ClusterFrame | null} frame @returns {string} */
function describeSilentNodes(frame) {
    if (frame === null) {
        return 'Loading the nodes.';
    }
    const silent = frame.nodes.filter((node) => !node.reachable).length;
    return silent > 0 ? `The warnings of ${plural(silent, 'unreachable node')} are unknown.` : '';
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
