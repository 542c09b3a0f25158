// @ts-check
// A list of sentences, each with at most one link. It is updated in place, so that a changing text takes no focus or click.

import { arrange } from '../../lib/arrange.js';
import { h, set, setText } from '../../lib/dom.js';
import { visibleName, visibleText } from '../../lib/visible.js';
import { redraw } from '../redraw.js';

/**
 * @typedef {object} Line
 * @property {string} text The text after the link, or the whole line.
 * @property {string} [before] The text before the link.
 * @property {{ text: string, href: string, reloads?: boolean }} [link] A link to another store must load the page again.
 * @property {string} [style] The line's CSS classes.
 */

class Item {
    before = h('span');
    link = h('a');
    after = h('span');
    element = h('li', {}, this.before, this.link, this.after);

    /** @param {Line} line */
    draw({ text, before = '', link, style }) {
        set(this.element, 'class', style);
        setText(this.before, visibleText(before));
        redraw(this.link, [link?.text], () => [visibleName(link?.text ?? '')]);
        set(this.link, 'hidden', link === undefined);
        set(this.link, 'href', link?.href);
        set(this.link, 'target', link?.reloads && '_self');
        setText(this.after, visibleText(text));
    }
}

export class LinkList {
    /** @type {Map<string, Item>} */
    #items = new Map();

    element = h('ul', { class: 'plain-list' });

    /** @param {Line[]} lines */
    draw(lines) {
        // A lock and an election may have the same name, so equal lines are numbered.
        const groups = Map.groupBy(lines, identify);
        const keyOf = (/** @type {Line} */ line) => `${groups.get(identify(line))?.indexOf(line)} ${identify(line)}`;
        arrange(this.element, this.#items, lines, keyOf, () => new Item(), (item, line) => item.draw(line));
    }
}

/**
 * @param {Line} line
 * @returns {string}
 */
const identify = ({ text, before, link }) => JSON.stringify(link === undefined ? text : [before, link]);

/**
 * @param {string} text
 * @returns {Line}
 */
export const remark = (text) => ({ text, style: 'quiet' });
