// @ts-check
// One node: made once, its numbers changed in place every second.

import { fill, h, set, setText } from '../../lib/dom.js';
import { bytes, duration, integer, shortBallot, shortNode } from '../../lib/format.js';
import { linkToNode } from '../../lib/node-links.js';
import { link } from '../../lib/paths.js';
import { visible } from '../../lib/visible.js';

/** @typedef {import('../../types.js').ClusterNode} ClusterNode */

/** Rows of the card: what they are called, what that means, and what stands there. @type {[string, string, (node: ClusterNode, names: Map<string, string>) => string][]} */
const FACTS = [
    ['Ballot', 'The ballot of the leader that this node follows', (node) => shortBallot(node.ballot)],
    ['Promised', 'The highest ballot that this node has promised', (node) => shortBallot(node.promised)],
    ['Follows', 'The leader that this node knows', (node, names) => (node.leader === undefined ? 'nobody' : names.get(node.leader) ?? shortNode(node.leader))],
    ['Revision', 'The newest change that this node has applied', (node) => integer(node.revision)],
    ['History from', 'The oldest revision in the history of this node', (node) => integer(node.oldestRevision)],
    ['Files', 'Number and size of the files on this node', (node) => (node.files === undefined ? '-' : `${integer(node.files)}, ${bytes(node.bytes)}`)],
    ['Uptime', 'Time since this node started', (node) => duration(node.uptimeMs)],
    ['Disk', 'Size of the data directory, and free space on its disk', (node) => (node.dataBytes === undefined ? node.journal ?? '-' : `${bytes(node.dataBytes)} used, ${bytes(node.freeBytes)} free`)],
    ['Version', 'Version of doozerd', (node) => node.version ?? '-'],
];

const BARS = [
    ['accepted', 'The highest slot that this node has accepted'],
    ['decided', 'The highest slot that this node knows to be decided'],
    ['applied', 'The highest slot whose changes are in the tree of this node'],
];

export class NodeCard {
    /** @type {string | undefined} */
    #web;

    name = h('h2');
    role = h('span', { class: 'role' });
    files = h('a', { class: 'code' });
    place = h('span');
    webLink = h('span');
    where = h('p', { class: 'node-where' }, this.files, this.place, this.webLink);
    problem = h('p', { class: 'notice danger node-problem' });
    bars = BARS.map(([name, meaning]) => {
        const number = h('span', { class: 'bar-number' });
        const fillBar = h('span', { class: 'bar-fill' });
        return { number, fillBar, row: h('div', { class: 'bar-row', title: meaning }, h('span', { class: 'bar-name' }, name), h('span', { class: 'bar', 'aria-hidden': 'true' }, fillBar), number) };
    });
    lag = h('p', { class: 'node-lag' });
    values = FACTS.map(() => h('dd'));
    facts = h('dl', { class: 'facts' }, ...FACTS.flatMap(([name, meaning], i) => [h('dt', { title: meaning }, name), this.values[i]]));
    live = h('div', { class: 'node-live' }, h('div', { class: 'bars' }, ...this.bars.map((bar) => bar.row)), this.lag, this.facts);
    element = h('article', { class: 'card node', 'data-testid': 'node' }, h('div', { class: 'node-head' }, this.name, this.role), this.where, this.problem, this.live);

    /** @param {ClusterNode} node @param {Map<string, string>} names of all nodes @param {number} most the highest accepted slot of all */
    draw(node, names, most) {
        set(this.element, 'data-role', node.clusterRole ?? 'unknown');
        set(this.element, 'data-reachable', String(node.reachable));
        fill(this.name, visible(names.get(node.node) ?? ''), node.self ? h('span', { class: 'self' }, 'this node') : null);
        setText(this.role, node.clusterRole ?? 'unknown');
        set(this.files, 'href', link('tree', `/ctl/node/${node.node}`));
        set(this.files, 'title', `The files of node ${node.node}`);
        setText(this.files, shortNode(node.node));
        fill(this.place, ' at ', visible(node.address ?? 'an unknown address'),
            node.calSlot === undefined ? '' : `, voter seat ${node.calSlot} (CAL slot /ctl/cal/${node.calSlot})`, node.zone ? ', zone ' : '', node.zone ? visible(node.zone) : '');
        if (node.web !== this.#web) {
            // Drawing the link every second would take the focus from it.
            this.#web = node.web;
            const anchor = linkToNode(node, 'open its web UI');
            fill(this.webLink, anchor && ', ', anchor);
        }
        set(this.problem, 'hidden', node.reachable && !node.problem);
        fill(this.problem, visible(node.problem ?? 'This node is not responding.'));
        set(this.live, 'hidden', !node.reachable);
        this.#drawBars(node, most);
        set(this.lag, 'data-attention', String(node.needsAttention === true));
        fill(this.lag, visible(node.stateText ?? ''));
        FACTS.forEach(([, , value], i) => fill(this.values[i], visible(value(node, names))));
    }

    /** @param {ClusterNode} node @param {number} most */
    #drawBars(node, most) {
        const numbers = [node.accepted, node.decided, node.applied];
        // A lag of hundreds matters, one of two is the ordinary flight of messages: so the last hundred slots fill the bar.
        this.bars.forEach(({ number, fillBar }, i) => {
            const value = numbers[i];
            setText(number, integer(value));
            fillBar.style.width = `${value === undefined ? 0 : Math.max(0, 100 - (most - value))}%`;
        });
    }
}
