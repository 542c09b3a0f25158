// @ts-check
// Paths of the store, and their addresses in the browser. A path is "/" or "/name/name..."; names are ASCII and compared by bytes.

import { withoutStore } from './store.js';

export const ROOT = '/';

/** @param {string} path */
export const namesOf = (path) => (path === ROOT ? [] : path.slice(1).split('/'));

/**
 * @param {string} directory
 * @param {string} name
 */
export const combine = (directory, name) => (directory === ROOT ? `/${name}` : `${directory}/${name}`);

/** @param {string} path */
export function parentOf(path) {
    const slash = path.lastIndexOf('/');
    return slash <= 0 ? ROOT : path.slice(0, slash);
}

/** @param {string} path */
export const nameOf = (path) => path.slice(path.lastIndexOf('/') + 1);

/**
 * The directories above a path, from the root down, without the path itself.
 * @param {string} path
 */
export function ancestorsOf(path) {
    const all = [ROOT];
    for (let slash = path.indexOf('/', 1); slash > 0; slash = path.indexOf('/', slash + 1)) {
        all.push(path.slice(0, slash));
    }
    return path === ROOT ? [] : all;
}

/**
 * The order in which a walk visits files: name by name, so "/a/b" comes before "/a-b".
 * @param {string} left
 * @param {string} right
 */
export function compareWalk(left, right) {
    const a = namesOf(left);
    const b = namesOf(right);
    for (let i = 0; i < a.length && i < b.length; i++) {
        if (a[i] !== b[i]) {
            return a[i] < b[i] ? -1 : 1;
        }
    }
    return a.length - b.length;
}

/** @param {string} path */
export const isPath = (path) => path === ROOT || /^(\/[A-Za-z0-9.\-_:@+=,~%]+)+$/.test(path);

/** @typedef {{ glob: string, ignoreCase?: boolean } | { text: string }} Search The parameters of a request or a watch. */

/** @type {Record<string, string>} */
const WILDCARDS = { '**': '.*', '*': '[^/]*', '?': '[^/]' };

/**
 * Determines whether a glob matches a whole path.
 * @param {string} glob
 * @param {string} path
 * @returns {boolean}
 */
export function matchesGlob(glob, path) {
    const source = glob.replace(/\*\*|\W/g, (symbol) => WILDCARDS[symbol] ?? `\\${symbol}`);
    return new RegExp(`^${source}$`).test(path);
}

/**
 * The address of a path in a view. Browsers fold away "." and ".." even when they are escaped; such paths go into the query.
 * @param {string} view
 * @param {string} [path]
 * @param {Record<string, string | number | undefined | null>} [parameters]
 */
export function link(view, path = ROOT, parameters = {}) {
    const names = namesOf(path);
    const query = new URLSearchParams();
    let address = `/${view}`;
    if (names.some((name) => name === '.' || name === '..')) {
        query.set('path', path);
    } else if (names.length > 0) {
        address += `/${names.map(encodeURIComponent).join('/')}`;
    }
    for (const [name, value] of Object.entries(parameters)) {
        if (value !== undefined && value !== null && value !== '') {
            query.set(name, String(value));
        }
    }
    const text = query.toString();
    return text === '' ? address : `${address}?${text}`;
}

/**
 * What an address names.
 * @param {URL} url
 */
export function parseLink(url) {
    const [view = '', ...names] = withoutStore(url.pathname).slice(1).split('/');
    const path = url.searchParams.get('path') ?? `/${names.filter((name) => name !== '').map(decode).join('/')}`;
    // The address without a path was once that of the tree, and may still be kept somewhere with what belongs to it.
    return { view: view !== '' ? view : url.search === '' ? 'overview' : 'tree', path, query: url.searchParams };
}

/**
 * An address typed by hand may hold a bare "%": it then means itself.
 * @param {string} name
 */
function decode(name) {
    try {
        return decodeURIComponent(name);
    } catch (error) {
        if (error instanceof URIError) {
            return name;
        }
        throw error;
    }
}
