// @ts-check
// The header's list of stores. It is shown only if the node has more than one, or if the address names a store that it lacks.

import { fill, h } from '../lib/dom.js';
import { storePrefix } from '../lib/store.js';
import { pageLink } from './pages.js';

/**
 * @param {import('../main.js').App} app
 * @returns {HTMLElement}
 */
export function createStoreSelector(app) {
    const select = h('select', { class: 'store-selector', 'aria-label': 'Store', hidden: true });

    // Loading the page again discards everything that was read from the previous store.
    select.addEventListener('change', () => {
        const { view } = app.router.current.value;
        location.assign(`/stores/${encodeURIComponent(select.value)}${pageLink(view)}`);
    });

    app.session.current.follow((session) => {
        const stores = session?.stores ?? [];
        const isUnknown = stores.length > 0 && storePrefix !== '' && session?.store === undefined;
        const options = stores.map((store) => h('option', { value: store, selected: store === session?.store }, store));
        fill(select, isUnknown && h('option', { selected: true, disabled: true }, 'No such store'), ...options);
        select.hidden = stores.length < 2 && !isUnknown;
    });
    return select;
}
