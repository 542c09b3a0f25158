// @ts-check
// The links to the pages, in groups. They have a row of their own, so that they never take room from the cluster's name.

import { h, set } from '../lib/dom.js';
import { canOpen, pageLink, pageOf } from './pages.js';

/** @type {{ title: string, pages: string[] }[]} */
const GROUPS = [
    { title: '', pages: ['Overview'] },
    { title: 'Data', pages: ['Tree', 'Events', 'Space'] },
    { title: 'Coordination', pages: ['Locks', 'Jobs', 'Streams', 'Services'] },
    { title: 'Operations', pages: ['Cluster', 'Paxos', 'Charts', 'Tokens'] },
];

/**
 * @param {import('../main.js').App} app
 * @returns {HTMLElement}
 */
export function createNavigation(app) {
    const groups = GROUPS.map(({ title, pages }) => createGroup(title, pages));
    const links = groups.flatMap((group) => group.links);
    const element = h('nav', { class: 'nav', 'aria-label': 'Pages' }, ...groups.map((group) => group.element));

    app.router.current.follow((route) => {
        const current = pageOf(route.view);
        links.forEach(({ view, link }) => set(link, 'aria-current', view === current ? 'page' : null));
    });
    app.session.current.follow((session) => {
        links.forEach(({ view, link }) => set(link, 'hidden', !canOpen(session, view)));
        groups.forEach((group) => set(group.element, 'hidden', group.links.every(({ link }) => link.hidden)));
    });

    // On a phone, the row scrolls, and the current page's link may be outside it.
    app.router.current.follow(() => requestAnimationFrame(() => revealCurrent(element)));
    return element;
}

/**
 * @param {string} title
 * @param {string[]} pages
 * @returns {{ element: HTMLElement, links: { view: string, link: HTMLElement }[] }}
 */
function createGroup(title, pages) {
    const links = pages.map((name) => {
        const view = name.toLowerCase();
        return { view, link: h('a', { href: pageLink(view), class: 'nav-link' }, name) };
    });
    const label = title === '' ? {} : { role: 'group', 'aria-label': title };
    const element = h('div', { class: 'nav-group', ...label },
        title !== '' && h('span', { class: 'nav-title', 'aria-hidden': 'true' }, title),
        ...links.map(({ link }) => link));
    return { element, links };
}

/**
 * Scrolls only the row. `scrollIntoView` would also move the point at which the Tab key starts.
 * @param {HTMLElement} row
 */
function revealCurrent(row) {
    const link = row.querySelector('[aria-current]')?.getBoundingClientRect();
    const bounds = row.getBoundingClientRect();
    if (link && (link.left < bounds.left || link.right > bounds.right)) {
        row.scrollLeft += link.left - bounds.left - (bounds.width - link.width) / 2;
    }
}
