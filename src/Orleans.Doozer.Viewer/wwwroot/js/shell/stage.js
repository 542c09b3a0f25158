// @ts-check
// Shows one view at a time. Views are loaded when first seen and kept, so that coming back finds them as they were left.

import { fill, h } from '../lib/dom.js';
import { canOpen, pageOf } from './pages.js';

/**
 * @typedef {import('../main.js').App} App
 * @typedef {import('./router.js').Route} Route
 * @typedef {{ element: HTMLElement, title: string, show: (route: Route) => void, hide: () => void }} View
 */

/** @type {Record<string, () => Promise<{ create: (app: App) => View }>>} */
const VIEWS = {
    overview: () => import('../views/overview/overview-view.js'),
    tree: () => import('../views/tree/tree-view.js'),
    events: () => import('../views/events/events-view.js'),
    locks: () => import('../views/locks/locks-view.js'),
    jobs: () => import('../views/jobs/jobs-view.js'),
    streams: () => import('../views/streams/streams-view.js'),
    services: () => import('../views/services/services-view.js'),
    tokens: () => import('../views/tokens/tokens-view.js'),
    space: () => import('../views/space/space-view.js'),
    cluster: () => import('../views/cluster/cluster-view.js'),
    paxos: () => import('../views/paxos/paxos-view.js'),
    charts: () => import('../views/charts/charts-view.js'),
    signin: () => import('../views/sign-in.js'),
};

export class Stage {
    /** @type {Map<string, View>} */
    #views = new Map();
    /** @type {View | null} */
    #shown = null;
    #turn = 0;

    /** @param {App} app @param {HTMLElement} element */
    constructor(app, element) {
        this.app = app;
        this.element = element;
    }

    /** @param {Route} route */
    async show(route) {
        const session = this.app.session.current.value;
        if (!session) {
            return;
        }
        const turn = ++this.#turn;
        const name = session.access === 'none' ? 'signin' : pageOf(route.view);
        if (!Object.hasOwn(VIEWS, name)) {
            this.#showMessage('This page does not exist. ', treeLink());
            return;
        }
        if (!canOpen(session, name)) {
            this.#refuse(name);
            return;
        }
        const view = this.#views.get(name) ?? await this.#load(name, turn);
        if (!view || turn !== this.#turn) {
            return;
        }
        if (view !== this.#shown) {
            this.#shown?.hide();
            fill(this.element, view.element);
            this.#shown = view;
        }
        this.#setTitle(`${view.title} - `);
        view.show(route);
    }

    /** @param {string} name */
    #refuse(name) {
        if (name === 'overview') {
            // Every user starts at this address without having chosen it.
            this.app.router.go('/tree', { replace: true });
            return;
        }
        this.#showMessage('Your access token may not read all the files that this page shows. ', treeLink());
    }

    /**
     * @param {string} name
     * @param {number} turn
     * @returns {Promise<View | null>} Null if its scripts cannot be loaded.
     */
    async #load(name, turn) {
        let module;
        try {
            module = await VIEWS[name]();
        } catch (error) {
            if (!(error instanceof TypeError)) {
                throw error;
            }
            if (turn === this.#turn) {
                // The browser remembers a failed import until the document is loaded again.
                this.#showMessage(`This page could not be loaded from the node (${error.message}). Reload it when the node responds. `,
                    h('button', { type: 'button', class: 'button small', on: { click: () => location.reload() } }, 'Reload'));
            }
            return null;
        }
        const view = this.#views.get(name) ?? module.create(this.app);
        this.#views.set(name, view);
        return view;
    }

    /** @param {...import('../lib/dom.js').Child} children */
    #showMessage(...children) {
        this.#shown?.hide();
        this.#shown = null;
        this.#setTitle('');
        fill(this.element, h('p', { class: 'starting', 'data-testid': 'no-page' }, ...children));
    }

    /** @param {string} prefix */
    #setTitle(prefix) {
        document.title = `${prefix}Doozer ${this.app.session.current.value?.displayName ?? ''}`;
    }
}

const treeLink = () => h('a', { href: '/tree' }, 'Open the tree');
