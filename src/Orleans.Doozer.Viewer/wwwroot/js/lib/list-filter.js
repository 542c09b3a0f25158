// @ts-check
// The search field and the problem filter of a list. It also bounds the number of entries that the list renders.

import { h, set, setText } from './dom.js';
import { integer } from './format.js';
import { icon } from './icons.js';
import { fromVisible } from './visible.js';

const PAGE_ENTRIES = 100;

export class ListFilter {
    #limit = PAGE_ENTRIES;
    #search = h('input', { type: 'search', class: 'filter', spellcheck: 'false', autocomplete: 'off', 'data-testid': 'search' });
    #problems = h('input', { type: 'checkbox', 'data-testid': 'only-problems' });
    #count = h('span', { 'data-testid': 'list-count' });
    #more = h('button', { type: 'button', class: 'button small', hidden: true }, 'Show more');

    /** Whether there may be entries that the search does not cover. */
    isPartial = false;

    /** The line below the list, which counts the entries if not all are shown. */
    rest = h('p', { class: 'list-rest', hidden: true }, this.#count, this.#more);

    /**
     * @param {string} searchLabel Names the texts that the search covers.
     * @param {string} problemsLabel Names the entries that have a problem.
     * @param {() => void} changed
     */
    constructor(searchLabel, problemsLabel, changed) {
        set(this.#search, 'placeholder', searchLabel);
        set(this.#search, 'aria-label', searchLabel);
        this.element = h('div', { class: 'list-filter', role: 'search' },
            h('label', { class: 'filter-box' }, icon('search'), this.#search),
            h('label', { class: 'list-filter-problems' }, this.#problems, problemsLabel));
        this.element.addEventListener('input', () => {
            this.#limit = PAGE_ENTRIES;
            changed();
        });
        this.#more.addEventListener('click', () => {
            this.#limit += PAGE_ENTRIES;
            changed();
        });
    }

    /** @returns {string} */
    get search() {
        return fromVisible(this.#search.value.trim());
    }

    /** @returns {boolean} */
    get onlyProblems() {
        return this.#problems.checked;
    }

    /** @returns {number} The number of entries to render. */
    get limit() {
        return this.#limit;
    }

    /** @returns {boolean} */
    get isActive() {
        return this.search !== '' || this.onlyProblems;
    }

    clear() {
        this.#search.value = '';
        this.#problems.checked = false;
    }

    /**
     * Returns the entries to render, and counts the others.
     * @template T
     * @param {T[]} entries
     * @param {(entry: T) => string} textOf
     * @param {(entry: T) => boolean} hasProblem
     * @returns {T[]}
     */
    select(entries, textOf, hasProblem) {
        const search = this.search.toLowerCase();
        const { onlyProblems } = this;
        const matching = entries.filter((entry) => textOf(entry).toLowerCase().includes(search) && (!onlyProblems || hasProblem(entry)));
        const shown = matching.slice(0, this.#limit);
        this.count(shown.length, matching.length, true);
        return shown;
    }

    /**
     * @param {number} shown
     * @param {number} matching
     * @param {boolean} [canGrow] Whether a higher limit would show more of the matching entries.
     */
    count(shown, matching, canGrow = false) {
        set(this.#more, 'hidden', !canGrow || shown === matching);
        const isEmptyResult = this.isActive && matching === 0;
        set(this.rest, 'hidden', shown === matching && !isEmptyResult);
        const noMatch = this.isPartial ? 'No match so far, but not all entries were searched.' : 'Nothing matches.';
        setText(this.#count, isEmptyResult ? noMatch : `Showing ${integer(shown)} of ${integer(matching)}.`);
    }
}
