// @ts-check
// A page that reloads its content every two seconds while it is shown.

import { ApiError, isAborted } from '../api/http.js';
import { fill, h, set } from '../lib/dom.js';
import { visible } from '../lib/visible.js';
import { Summary } from './summary.js';

const INTERVAL_MS = 2000;

export class PolledPage {
    /** @type {AbortController | null} */
    #shown = null;

    /** Is called whenever an address selects the page. */
    onShow = () => {};

    problem = h('p', { class: 'notice warning', hidden: true });
    content = h('div', { class: 'locks dated' });

    /**
     * @param {import('../api/health.js').Health} health
     * @param {string} title
     * @param {(signal: AbortSignal) => Promise<void>} load Requests the content and draws it.
     */
    constructor(health, title, load) {
        this.title = title;
        this.load = load;
        this.summary = new Summary(health, { 'data-testid': 'summary' });
        const head = h('div', { class: 'page-head' }, h('h1', {}, title), this.summary.element);
        this.element = h('div', { class: 'page' }, head, this.problem, this.content);
    }

    show() {
        this.onShow();
        if (this.#shown === null) {
            this.#shown = new AbortController();
            this.summary.show('Loading.');
            void this.#poll(this.#shown.signal);
        }
    }

    hide() {
        this.#shown?.abort();
        this.#shown = null;
    }

    /** @param {AbortSignal} signal */
    async #poll(signal) {
        while (!signal.aborted) {
            await this.#reload(signal);
            await new Promise((resolve) => {
                setTimeout(resolve, INTERVAL_MS);
            });
        }
    }

    /** @param {AbortSignal} signal */
    async #reload(signal) {
        try {
            await this.load(signal);
            this.#report('');
        } catch (error) {
            if (error instanceof ApiError) {
                this.summary.show('The current state is unknown. Retrying.');
                this.#report(error.message);
            } else if (!isAborted(error)) {
                throw error;
            }
        }
    }

    /** @param {string} problem */
    #report(problem) {
        set(this.problem, 'hidden', problem === '');
        fill(this.problem, visible(problem));
    }
}
