// @ts-check
// The warnings of `doozer status` for every store of the node. The node decides what needs attention.

import { plural } from '../../lib/format.js';
import { PolledFeed } from '../polled-feed.js';
import { LinkList, remark } from './link-list.js';

/**
 * @typedef {import('./link-list.js').Line} Line
 * @typedef {import('../../types.js').ClusterFrame} ClusterFrame
 * @typedef {{ kind: 'provider' | 'job' | 'token', name: string, problem: string }} Warning
 * @typedef {{ warnings: Warning[], omitted: number, unexamined: string[] }} Report
 *
 * @typedef {object} Store
 * @property {string} name
 * @property {string} prefix The start of its addresses, which is empty for the page's own store.
 * @property {PolledFeed<Report>} data
 * @property {PolledFeed<ClusterFrame | null>} [nodes] Absent for the page's own store, whose frames arrive with the header's.
 */

const SUBJECT = 'access tokens, jobs and streams';
const WARNING = 'notice warning';

export class Warnings {
    /** @type {Store[]} */
    #stores = [];
    #list = new LinkList();

    element = this.#list.element;

    /** @param {import('../../main.js').App} app */
    constructor(app) {
        this.app = app;
    }

    /** Polls the stores of the session, and does nothing if it already does. A node that is starting lists none yet. */
    start() {
        const { store: own, stores = [] } = this.app.session.current.value ?? {};
        if (stores.join() === this.#stores.map(({ name }) => name).join()) {
            return;
        }
        this.stop();
        this.#stores = stores.map((name) => this.#createStore(name, name === own));
        this.#feeds.forEach((feed) => feed.start());
    }

    stop() {
        this.#feeds.forEach((feed) => feed.stop());
        this.#stores = [];
    }

    draw() {
        const { silent, current } = this.app.health;
        if (silent.value) {
            this.#list.draw([remark('Unknown.')]);
            return;
        }
        const frame = current.value;
        const notices = (frame?.notices ?? []).map((text) => ({ text, style: WARNING }));
        const data = this.#stores.flatMap((store) => this.#describeData(store));
        this.#list.draw([
            ...notices,
            ...this.#stores.flatMap((store) => describeOtherNodes(store, frame)),
            ...describeSilentNodes(frame),
            ...data,
            ...this.#describeScope(data.length === 0, notices.length > 0),
        ]);
    }

    get #feeds() {
        return this.#stores.flatMap(({ data, nodes }) => (nodes === undefined ? [data] : [data, nodes]));
    }

    /**
     * @param {string} name
     * @param {boolean} isOwn
     * @returns {Store}
     */
    #createStore(name, isOwn) {
        const prefix = isOwn ? '' : `/stores/${encodeURIComponent(name)}`;

        /** @type {<T>(subject: string, route: string, empty: T) => PolledFeed<T>} */
        const poll = (subject, route, empty) => new PolledFeed(
            this.app.http, { subject, route: prefix + route, empty, parameters: () => new URLSearchParams() }, () => this.draw());

        /** @type {Report} */
        const empty = { warnings: [], omitted: 0, unexamined: [] };
        const data = poll(SUBJECT, '/api/warnings', empty);
        if (isOwn) {
            return { name, prefix, data };
        }
        return { name, prefix, data, nodes: poll('nodes', '/api/cluster', /** @type {ClusterFrame | null} */ (null)) };
    }

    /**
     * @param {Store} store
     * @returns {Line[]}
     */
    #describeData({ name, prefix, data }) {
        const before = this.#stores.length > 1 ? `Store ${name}: ` : '';
        const reason = this.app.health.outdated.value;
        if (prefix === '' && reason !== '') {
            return [remark(`${before}The state of the ${SUBJECT} is unknown, because ${reason}.`)];
        }
        if (data.outdated !== '') {
            return [remark(before + data.outdated)];
        }
        const { warnings, omitted, unexamined } = data.list;
        const lines = warnings.map((warning) => describeWarning(warning, before, prefix));
        if (omitted > 0) {
            lines.push(remark(`${before}${plural(omitted, 'further warning')}; see the pages Streams, Jobs and Tokens.`));
        }
        return [...lines, ...unexamined.map((clause) => remark(`${before}Further warnings are unknown: ${clause}.`))];
    }

    /**
     * @param {boolean} isClear Whether no store has a warning about its data, or a part that is unknown.
     * @param {boolean} hasNotices Whether a node has a notice, which may concern an access token too.
     * @returns {Line[]}
     */
    #describeScope(isClear, hasNotices) {
        if (this.#stores.length === 0) {
            return [remark(`Loading the ${SUBJECT}.`)];
        }
        const stores = `${this.#stores.length === 1 ? 'store' : 'stores'} ${this.#stores.map(({ name }) => name).join(', ')}`;
        if (this.app.session.current.value?.token) {
            return [remark(`Only the ${SUBJECT} that this access token may read in the ${stores} are examined.`)];
        }
        return isClear ? [remark(`No ${hasNotices ? 'other ' : ''}warnings about the ${SUBJECT} of the ${stores}.`)] : [];
    }
}

/**
 * @param {Warning} warning
 * @param {string} before
 * @param {string} prefix
 * @returns {Line}
 */
function describeWarning({ kind, name, problem }, before, prefix) {
    // The list starts with the blocked and the failed streams, which could hide an overdue one.
    const streams = problem.includes('overdue') ? '/streams?search=overdue' : '/streams';
    const [label, page, separator] = {
        provider: ['Streams of the provider', streams, ': '],
        job: ['Job', `/jobs?${new URLSearchParams({ job: name })}`, ' '],
        token: ['Access token', '/tokens', ' '],
    }[kind];
    const link = { text: name, href: prefix + page, reloads: prefix !== '' };
    return { before: `${before}${label} `, link, text: separator + problem, style: WARNING };
}

/**
 * Lists what another store's nodes report, unless the page already shows it for its own store.
 * @param {Store} store
 * @param {ClusterFrame | null} own
 * @returns {Line[]}
 */
function describeOtherNodes({ name, nodes }, own) {
    if (nodes === undefined) {
        return [];
    }
    if (nodes.outdated !== '' || nodes.list === null) {
        return [remark(`Store ${name}: ${nodes.outdated}`)];
    }
    const { standing, sentence, nextStep = '', notices = [] } = nodes.list;
    const texts = notices.filter((notice) => !own?.notices?.includes(notice));

    // A verdict whose next step is a notice has no other cause.
    if (standing !== 'good' && sentence !== own?.sentence && !notices.includes(nextStep)) {
        texts.unshift(`${sentence} ${nextStep}`);
    }
    return texts.map((text) => ({ text: `Store ${name}: ${text}`, style: WARNING }));
}

/**
 * @param {ClusterFrame | null} frame
 * @returns {Line[]}
 */
function describeSilentNodes(frame) {
    if (frame === null) {
        return [remark('Loading the nodes.')];
    }
    const silent = frame.nodes.filter((node) => !node.reachable).length;
    return silent > 0 ? [remark(`The warnings of ${plural(silent, 'unreachable node')} are unknown.`)] : [];
}
