// @ts-check
// What uses the store's space, largest first. Each measurement scans the files, so the page does not poll.

import { ApiError, isAborted } from '../../api/http.js';
import { AnswerTime } from '../../lib/answer-time.js';
import { fill, h } from '../../lib/dom.js';
import { bytes, integer, plural } from '../../lib/format.js';
import { link, parentOf, ROOT } from '../../lib/paths.js';
import { tableHead } from '../../lib/table.js';
import { visible } from '../../lib/visible.js';
import { Summary } from '../summary.js';
import { drawBar } from './capacity.js';

/**
 * @typedef {{ path: string, kind: 'file' | 'directory' | 'grainType', bytes: number, files: number, grainType?: string }} Group
 * @typedef {{ path: string, revision: number, bytes: number, files: number, partial: boolean, groups: Group[] }} Space
 */

class SpaceView {
    #path = ROOT;
    #request = new AbortController();

    title = 'Space';
    head = h('div', { class: 'page-head' }, h('h1', {}, 'Space'));
    place = h('p', { class: 'code' });
    time = new AnswerTime(() => void this.#load());
    content = h('div', { class: 'dated', 'data-testid': 'space' });
    element = h('div', { class: 'page' }, this.head,
        h('section', { class: 'card part space' }, h('div', { class: 'part-head' }, this.place, this.time.element), this.content));

    /** @param {import('../../main.js').App} app */
    constructor(app) {
        this.app = app;
        this.summary = new Summary(app.health, { 'data-testid': 'summary' });
        this.head.append(this.summary.element);
        app.health.outdated.follow((reason) => {
            if (reason === '' && this.element.isConnected) {
                void this.#load();
            }
        });
    }

    /** @param {import('../../shell/router.js').Route} route */
    show({ path }) {
        this.#path = path;
        const parent = parentOf(path.replace(/(?<=.)\/$/, '').split(/[*?]/)[0]);
        fill(this.place, path !== ROOT && h('a', { href: spaceLink(parent) }, 'Up'), ' ', visible(path));
        void this.#load();
    }

    hide() {
        this.#request.abort();
    }

    async #load() {
        this.#request.abort();
        this.#request = new AbortController();
        this.summary.show('Measuring.');
        this.time.clear();
        fill(this.content);
        try {
            this.#draw(await this.app.http.get('/api/space', { path: this.#path }, this.#request.signal));
        } catch (error) {
            if (error instanceof ApiError) {
                this.summary.show();
                fill(this.content, h('p', { class: 'notice warning' }, visible(error.message)));
            } else if (!isAborted(error)) {
                throw error;
            }
        }
    }

    /** @param {Space} space */
    #draw(space) {
        this.time.show(space.revision);
        if (space.files === 0) {
            const files = space.partial ? 'no files that your access token may read' : 'no files';
            this.summary.show(`There are ${files} at `, h('code', {}, visible(space.path)), '. Check the path.');
            return;
        }
        this.summary.show(`${bytes(space.bytes)} of paths and values in ${plural(space.files, 'file')}.`,
            space.partial && ' Only the files that your access token may read are counted.');
        const rows = space.groups.map((group) => drawRow(drawName(group), group, space.bytes));
        const others = {
            bytes: space.groups.reduce((rest, group) => rest - group.bytes, space.bytes),
            files: space.groups.reduce((rest, group) => rest - group.files, space.files),
        };
        if (others.files > 0) {
            rows.push(drawRow(h('td', {}, 'Others'), others, space.bytes));
        }
        fill(this.content, h('table', { class: 'plain' }, tableHead('Name', 'Size', 'Files', 'Share'), h('tbody', {}, ...rows)));
    }
}

/**
 * @param {string} path
 * @returns {string}
 */
function spaceLink(path) {
    return link('space', ROOT, { path });
}

/**
 * @param {Group} group
 * @returns {HTMLElement}
 */
function drawName({ path, kind, grainType }) {
    const href = kind === 'file' ? link('tree', path) : spaceLink(path);
    return h('td', { class: 'code' }, h('a', { href }, visible(grainType ?? path)),
        grainType !== undefined && h('div', { class: 'quiet' }, visible(path)));
}

/**
 * @param {HTMLElement} name
 * @param {{ bytes: number, files: number }} group
 * @param {number} totalBytes
 * @returns {HTMLElement}
 */
function drawRow(name, group, totalBytes) {
    const percent = 100 * group.bytes / totalBytes;
    return h('tr', {}, name, h('td', { 'data-label': 'Size' }, bytes(group.bytes)),
        h('td', { 'data-label': 'Files' }, integer(group.files)),
        h('td', { class: 'space-share', 'data-label': 'Share' }, `${Math.round(percent)}%`, drawBar(percent)));
}

/**
 * @param {import('../../main.js').App} app
 * @returns {SpaceView}
 */
export const create = (app) => new SpaceView(app);
