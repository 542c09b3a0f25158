// @ts-check
// The access tokens, with their permissions, limits and usage.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set, setText } from '../../lib/dom.js';
import { bytes, plural } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';
import { PolledPage } from '../polled-page.js';
import { redraw } from '../redraw.js';

/**
 * @typedef {{ reads: string[], writes: string[], operates: boolean }} Permissions
 * @typedef {{ name: string, bytes: number, quota?: number, rate?: number, permissions?: Permissions, problem?: string }} Token
 */

class TokenCard {
    name = h('h2', {});
    warning = h('p', { class: 'notice warning', 'data-testid': 'token-problem' });
    permissions = h('dl', { class: 'permissions', 'data-testid': 'token-permissions' });
    usage = h('p', { 'data-testid': 'token-usage' });
    meter = h('meter', { class: 'quota', 'aria-label': 'Used part of the quota', optimum: 0 });
    rate = h('p', { class: 'lock-published' });
    element = h('article', { class: 'card lock', 'data-testid': 'token' },
        h('div', { class: 'lock-head' }, this.name), this.warning, this.permissions, this.usage, this.meter, this.rate);

    /** @param {Token} token */
    draw({ name, bytes: used, quota, rate, permissions, problem }) {
        redraw(this.permissions, [permissions], () => describePermissions(permissions));
        fill(this.name, visible(name));
        set(this.warning, 'hidden', problem === undefined);
        setText(this.warning, problem === undefined ? '' : `This token ${problem}.`);
        setText(this.usage, quota === undefined ? `Uses ${bytes(used)}, without a quota.` : `Uses ${bytes(used)} of ${bytes(quota)}.`);
        set(this.meter, 'hidden', quota === undefined);
        set(this.meter, 'value', shareOf(used, quota));

        // A meter has the color of a warning above this value.
        set(this.meter, 'high', problem === undefined ? 1 : 0);
        setText(this.rate, rate === undefined ? 'No rate limit.' : `At most ${plural(rate, 'change')} per second at each node.`);
    }
}

/**
 * @param {Permissions | undefined} permissions
 * @returns {HTMLElement[]}
 */
function describePermissions(permissions) {
    if (permissions === undefined) {
        return [h('dt', {}, 'Permissions'), h('dd', {}, 'None, because the entry is invalid.')];
    }
    const { reads, writes, operates } = permissions;
    return Object.entries({ Read: reads, 'Read and write': writes, Operate: operates ? ['/ctl/**'] : [] })
        .filter(([, globs]) => globs.length > 0)
        .flatMap(([right, globs]) => [h('dt', {}, right), h('dd', {}, ...globs.map((glob) => h('code', {}, visible(glob))))]);
}

/**
 * @param {number} used
 * @param {number | undefined} quota
 * @returns {number}
 */
function shareOf(used, quota) {
    if (quota === undefined) {
        return 0;
    }
    return quota === 0 ? 1 : used / quota;
}

/**
 * @param {import('../../main.js').App} app
 * @returns {PolledPage}
 */
export function create(app) {
    /** @type {Map<string, TokenCard>} */
    const cards = new Map();
    const page = new PolledPage(app.health, 'Access tokens', async (signal) => {
        /** @type {{ tokens: Token[] }} */
        const { tokens } = await app.http.get('/api/tokens', {}, signal);
        arrange(page.content, cards, tokens, (token) => token.name, () => new TokenCard(), (card, token) => card.draw(token));
        if (tokens.length === 0) {
            page.summary.show('There are no access tokens. ', h('code', {}, 'doozer access add NAME --for NAME'), ' creates one.');
            return;
        }
        page.summary.show(`${plural(tokens.length, 'token')}. `, h('code', {}, 'doozer access limit'), ' changes the limits.');
    });
    return page;
}
