// @ts-check
// The top of the page: where one is, how live it is, who one is.

import { ApiError } from '../api/http.js';
import { openDialog } from '../lib/dialog.js';
import { fill, h, set, setText } from '../lib/dom.js';
import { link } from '../lib/paths.js';
import { ask } from '../lib/question.js';
import { withoutStore } from '../lib/store.js';
import { visible } from '../lib/visible.js';
import { createNavigation } from './navigation.js';
import { createStatus } from './status.js';
import { createStoreSelector } from './store-selector.js';
import { createThemeButton } from './theme-button.js';
import { mark } from './mark.js';

/** @typedef {import('../main.js').App} App */

/** @param {App} app @param {HTMLElement} header */
export function createHeader(app, header) {
    const cluster = h('span', { class: 'cluster-name' });
    const account = h('div', { class: 'account' });
    const signIn = h('a', { class: 'button small', href: '/signin' }, 'Sign in');
    fill(header,
        h('a', { href: '/', class: 'brand', 'aria-label': 'Doozer, open the overview' }, mark(), h('span', { class: 'brand-name' }, 'Doozer')),
        cluster,
        createStoreSelector(app),
        createStatus(app), createThemeButton(), account,
        createNavigation(app));

    app.session.current.follow((session) => {
        fill(cluster, session?.displayName ? visible(session.displayName) : '');
        set(cluster, 'title', session?.clusterId ? `Cluster ${session.clusterId}, store ${session.store}, node ${session.node}` : null);
        set(header, 'data-access', session?.access ?? 'none');
        drawAccount(app, account, signIn);
    });
    app.router.current.follow(({ view }) => {
        if (view !== 'signin') {
            set(signIn, 'href', link('signin', '/', { next: withoutStore(location.pathname) + location.search }));
        }
    });
}

/** @param {App} app @param {HTMLElement} account @param {HTMLElement} signIn */
function drawAccount(app, account, signIn) {
    const session = app.session.current.value;
    if (!session || (!session.canSignIn && session.access !== 'write')) {
        fill(account, session ? h('button', { class: 'badge', type: 'button', on: { click: explainReading } }, 'page is read only') : '');
        return;
    }
    const rights = h('span', { class: 'badge' });
    const access = session.access === 'write' ? 'read and write' : 'read only';
    setText(rights, session.token === undefined ? access : `token:${session.token}`);
    const button = session.signedIn
        ? h('button', { class: 'button small', type: 'button', on: { click: () => void signOut(app) } }, 'Sign out')
        : signIn;
    fill(account, session.access === 'none' ? null : rights, session.canSignIn && button);
}

/** Says why nobody can change anything here, and what can. */
function explainReading() {
    const dialog = openDialog('This page is read-only',
        h('p', {}, 'The nodes have no secret, so signing in and editing are disabled here. The cluster still accepts writes from programs and from the command line:'),
        h('pre', { class: 'code' }, 'doozer set /PATH REVISION VALUE'),
        h('p', {}, 'To edit on this page, start the nodes with a secret in ', h('code', {}, 'DOOZER_SECRET'), '.'),
        h('div', { class: 'editor-bar' }, h('button', { type: 'button', class: 'button', autofocus: true, on: { click: () => dialog.close() } }, 'Close')));
}

/** @param {App} app */
async function signOut(app) {
    if (!app.drafts.isEmpty && !await ask('Discard your drafts?', { action: 'Discard and sign out', decline: 'Cancel' },
        h('p', {}, 'Signing out discards the text that you have not saved, in every store.'))) {
        return;
    }
    try {
        await app.session.signOut();
    } catch (error) {
        if (!(error instanceof ApiError)) {
            throw error;
        }
        if (await ask('You are still signed in', { action: 'Try again', decline: 'Cancel' },
            h('p', { class: 'notice danger' }, 'Signing out failed: ', visible(error.message), '.'))) {
            await signOut(app);
        }
    }
}
