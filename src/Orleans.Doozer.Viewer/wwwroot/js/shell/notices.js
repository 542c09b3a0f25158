// @ts-check
// What concerns every page, in one sentence with the next step: how the cluster stands, or why that is not known here.

import { fill, h, set } from '../lib/dom.js';
import { about, integer } from '../lib/format.js';
import { linkToNode } from '../lib/node-links.js';
import { visible } from '../lib/visible.js';

/** @typedef {import('../main.js').App} App */

/** A connection that comes back this soon is not worth a banner: the header tells of it. */
const PATIENCE_MS = 2500;
/** Shorter than this, nobody asks since when. */
const LONG_MS = 60_000;

/** @param {App} app @param {HTMLElement} element */
export function createNotices(app, element) {
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    let away = false;
    let drawn = '';

    /** @param {string} standing @param {string} sentence @param {string} [next] @param {HTMLElement[]} [links] */
    function put(standing, sentence, next = '', links = []) {
        const text = [standing, sentence, next, ...links.map((link) => link.getAttribute('href'))].join('\n');
        if (text === drawn) {
            return;
        }
        drawn = text;
        fill(element, sentence === '' ? null : h('p', { class: 'standing', 'data-standing': standing, 'data-testid': 'standing', role: 'status' },
            h('strong', {}, visible(sentence)), next === '' ? null : h('span', { 'data-testid': 'next-step' }, ' ', visible(next)),
            ...links));
    }

    function draw() {
        const session = app.session.current.value;
        const { phase, revision } = app.live.status.value;
        const asOf = revision === undefined ? '' : `This page shows revision ${integer(revision)}.`;
        const frame = app.health.current.value;
        const details = h('a', { href: '/cluster' }, 'Nodes');
        const others = app.health.lastNodes.flatMap((node) => linkToNode(node, `Open ${node.name ?? node.node}`) ?? []);
        if (session?.access === 'none') {
            put('', '');
        } else if (session && session.state !== 'serving' && (phase === 'waiting' || !away)) {
            put('stopped', `This node is ${session.state}${session.reason ? `: ${session.reason}` : ''}.`, `Open another node's web UI to see the cluster status. ${asOf}`, others);
        } else if (away && phase === 'signedOut') {
            put('warning', 'Your session has expired.', `Sign in again. ${asOf}`);
        } else if (away || app.health.silent.value) {
            put('stopped', 'This node is not responding.', `It may be down or unresponsive. Open another node's web UI, or wait: this page reconnects automatically. ${asOf}`, others);
        } else if (app.http.stale.value) {
            const old = `This node reaches no quorum, so its data may be out of date. ${asOf}`;
            if (frame?.standing === 'stopped' && app.router.current.value.view !== 'overview') {
                put('stopped', `${old} ${frame.sentence}`, frame.nextStep, [details, ...others]);
            } else {
                put('stopped', old, '', others);
            }
        } else if (app.router.current.value.view === 'overview') {
            // It says the same, and more, in larger letters.
            put('', '');
        } else if (frame) {
            const lasts = frame.since === undefined ? 0 : frame.at - frame.since;
            const since = frame.standing !== 'good' && lasts > LONG_MS ? ` (for ${about(lasts)})` : '';
            put(frame.standing, frame.sentence + since, frame.nextStep, frame.standing === 'good' ? [] : [details]);
        } else {
            put('', '');
        }
    }

    app.live.status.follow(({ phase }) => {
        const connected = phase === 'live' || phase === 'behind';
        if (connected) {
            clearTimeout(timer);
            timer = undefined;
            away = false;
        } else {
            timer ??= setTimeout(() => {
                away = true;
                draw();
            }, PATIENCE_MS);
        }
        draw();
    });
    app.router.current.follow(draw);
    app.session.current.follow(draw);
    app.health.current.follow(draw);
    app.health.silent.follow(draw);
    app.http.stale.follow(draw);
    app.health.outdated.follow((reason) => set(document.body, 'data-outdated', reason !== ''));
}
