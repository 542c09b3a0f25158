// @ts-check
// The nodes: who votes, who leads, how far each is, and how they are.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set, setText } from '../../lib/dom.js';
import { plural } from '../../lib/format.js';
import { nodeNames } from '../../lib/node-names.js';
import { visible } from '../../lib/visible.js';
import { describeUnknown } from '../summary.js';
import { NodeCard } from './node-card.js';

/**
 * @typedef {import('../../main.js').App} App
 * @typedef {import('../../types.js').ClusterFrame} ClusterFrame
 */

class ClusterView {
    title = 'Cluster';
    /** @type {Map<string, NodeCard>} */
    #cards = new Map();
    #unfollow = () => {};
    #shown = false;

    summary = h('p', { 'data-testid': 'cluster-summary' }, 'Loading the node status.');
    votes = h('div', { class: 'votes' });
    verdict = h('p', { class: 'verdict', role: 'status' });
    quorum = h('section', { class: 'card quorum', 'aria-label': 'Votes', hidden: true }, this.votes, this.verdict);
    cards = h('div', { class: 'cards' });
    element = h('div', { class: 'page' },
        h('div', { class: 'page-head' }, h('h1', {}, 'Cluster'), this.summary),
        this.quorum, this.cards);

    /** @param {App} app */
    constructor(app) {
        this.app = app;
    }

    show() {
        if (!this.#shown) {
            this.#shown = true;
            this.#unfollow = this.app.health.current.follow((frame) => (frame ? this.#draw(frame) : this.#drawUnknown()));
        }
    }

    hide() {
        this.#shown = false;
        this.#unfollow();
    }

    #drawUnknown() {
        const { silent, outdated } = this.app.health;
        fill(this.summary, silent.value ? h('strong', { class: 'unknown' }, describeUnknown(outdated.value)) : 'Loading the node status.');
        this.quorum.hidden = true;
        fill(this.verdict);
        fill(this.cards);
        this.#cards.clear();
    }

    /** @param {ClusterFrame} frame */
    #draw(frame) {
        fill(this.summary, plural(frame.nodes.length, 'node'), ' in ', visible(frame.displayName), ', store ', visible(frame.store), ', cluster ', h('code', {}, visible(frame.clusterId)));
        const names = nodeNames(frame.nodes);
        this.#drawVotes(frame, names);
        const nodes = sorted(frame.nodes, names);
        const most = Math.max(0, ...nodes.map((node) => node.accepted ?? 0));
        arrange(this.cards, this.#cards, nodes, (node) => node.node, () => new NodeCard(), (card, node) => card.draw(node, names, most));
    }

    /** @param {ClusterFrame} frame @param {Map<string, string>} names */
    #drawVotes(frame, names) {
        this.quorum.hidden = false;
        const voters = sorted(frame.nodes, names).filter((node) => node.voter);
        const here = voters.filter((node) => node.reachable).length;
        const majority = Math.floor(voters.length / 2) + 1;
        const leader = names.get(frame.leader ?? '');
        fill(this.votes, ...voters.map((node) => h('span', { class: 'vote', 'data-here': String(node.reachable), title: node.node },
            h('span', { class: 'vote-mark', 'aria-hidden': 'true' }), visible(names.get(node.node) ?? ''), node.reachable ? '' : ' (unreachable)')));
        set(this.verdict, 'data-state', frame.standing);
        setText(this.verdict, voters.length === 0 ? 'This node knows no voters.'
            : `${here} of ${plural(voters.length, 'voter')} ${here === 1 ? 'is' : 'are'} reachable; the majority is ${majority}. ${leader ? `The leader is ${leader}.` : 'No leader is known.'}`);
    }
}

/** Voters first, then by name as people count. @param {ClusterFrame['nodes']} nodes @param {Map<string, string>} names */
const sorted = (nodes, names) => [...nodes].sort((a, b) => Number(b.voter ?? false) - Number(a.voter ?? false)
    || (names.get(a.node) ?? '').localeCompare(names.get(b.node) ?? '', 'en', { numeric: true }));

/** @param {App} app */
export const create = (app) => new ClusterView(app);
