// @ts-check
// Signing in with one of the node's secrets.

import { ApiError } from '../api/http.js';
import { fill, h, set } from '../lib/dom.js';
import { plural } from '../lib/format.js';
import { visible } from '../lib/visible.js';

/** @typedef {import('../main.js').App} App */

/** @param {App} app */
export function create(app) {
    const secret = h('input', { type: 'password', class: 'text-field', autocomplete: 'current-password', required: true, 'data-testid': 'secret' });
    const note = h('div', { role: 'alert', 'data-testid': 'sign-in-note' });
    const button = h('button', { type: 'submit', class: 'button primary' }, 'Sign in');
    const form = h('form', { class: 'card sign-in', on: { submit: (/** @type {Event} */ event) => void submit(event) } });
    const element = h('div', { class: 'centered' }, form);

    /** @param {Event} event */
    async function submit(event) {
        event.preventDefault();
        button.disabled = true;
        try {
            const session = await app.session.signIn(secret.value);
            app.announcer.say(`Signed in: ${session.access === 'write' ? 'read and write' : 'read only'}`);
            fill(note);
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            const wait = error.retryAfter === undefined ? '' : ` Try again in ${plural(Math.ceil(error.retryAfter), 'second')}.`;
            fill(note, h('p', { class: 'notice danger' }, visible(sentence(error.message) + wait)));
            secret.select();
        } finally {
            button.disabled = false;
            secret.value = '';
        }
    }

    /** Anew only when it changes: what is known of the session comes several times while somebody types. @type {boolean | undefined} */
    let drawn;

    function draw() {
        const session = app.session.current.value;
        const isForm = !session || session.canSignIn;
        if (isForm === drawn) {
            return;
        }
        drawn = isForm;
        if (session && !session.canSignIn) {
            fill(form, h('h1', {}, 'No secret is set'), h('p', {}, 'Signing in is disabled on this node. To enable it, start the node with the environment variable ',
                h('code', {}, 'DOOZER_SECRET'), '.'));
            return;
        }
        fill(form, h('h1', {}, 'Sign in'), h('p', { class: 'quiet' }, 'Enter your access token, or a secret of this cluster. Changes made with a token carry its name.'),
            h('label', {}, 'Access token or secret', secret), note, button);
    }

    return {
        element,
        title: 'Sign in',
        /** @param {import('../shell/router.js').Route} route */
        show({ view, query }) {
            if (view === 'signin' && app.session.current.value?.signedIn && app.session.access !== 'none') {
                // A link can set the parameter, so it counts only if it names a page of this node.
                const next = query.get('next') ?? '';
                app.router.go(/^\/[a-z]/.test(next) ? next : '/', { replace: true });
                return;
            }
            draw();
            set(form, 'aria-label', 'Sign in');
            if (!form.contains(document.activeElement)) {
                secret.focus();
            }
        },
        hide() {
            secret.value = '';
        },
    };
}

/** @param {string} text */
const sentence = (text) => `${text.slice(0, 1).toUpperCase()}${text.slice(1)}${/[.!?]$/.test(text) ? '' : '.'}`;
