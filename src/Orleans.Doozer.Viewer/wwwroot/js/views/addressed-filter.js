// @ts-check
// A list's filter whose state is part of the page's address, so that a reload and Back keep it, and a link replaces it.

import { ListFilter } from '../lib/list-filter.js';

export class AddressedFilter extends ListFilter {
    #search = /** @type {HTMLInputElement} */ (this.element.querySelector('input[type=search]'));
    #problems = /** @type {HTMLInputElement} */ (this.element.querySelector('input[type=checkbox]'));

    /** @param {ConstructorParameters<typeof ListFilter>} parameters */
    constructor(...parameters) {
        super(...parameters);

        // Typing is no navigation, so it neither adds to the history nor notifies the router.
        this.element.addEventListener('input', () => history.replaceState(history.state, '', this.addTo(location.href)));
    }

    get #typed() {
        return this.#search.value.trim();
    }

    /**
     * Takes the state from the page's address.
     * @returns {boolean} Whether the state has changed.
     */
    restore() {
        const query = new URLSearchParams(location.search);
        const search = query.get('search')?.trim() ?? '';
        const onlyProblems = query.get('problems') === 'true';
        if (search === this.#typed && onlyProblems === this.onlyProblems) {
            return false;
        }
        this.#search.value = search;
        this.#problems.checked = onlyProblems;
        return true;
    }

    /**
     * @param {string} address
     * @returns {string} The address with this filter's state.
     */
    addTo(address) {
        const { pathname, searchParams } = new URL(address, location.href);
        searchParams.delete('search');
        searchParams.delete('problems');
        if (this.#typed !== '') {
            searchParams.set('search', this.#typed);
        }
        if (this.onlyProblems) {
            searchParams.set('problems', 'true');
        }
        return searchParams.size === 0 ? pathname : `${pathname}?${searchParams}`;
    }
}
