// @ts-check
// One change in the stream.

import { createDecodedPreview } from '../../lib/decoded-preview.js';
import { h, set } from '../../lib/dom.js';
import { bytes, integer, moment } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { readable } from '../../lib/readable.js';
import { formatLabel } from '../../lib/value-format.js';
import { visible } from '../../lib/visible.js';

export function createEventRow() {
    return h('div', { class: 'event-row' });
}

/** @param {HTMLElement} row @param {import('./event-log.js').LogRow} event */
export function renderEventRow(row, event) {
    if ('gap' in event) {
        set(row, 'class', 'event-row event-gap');
        row.replaceChildren(h('span', {}, event.gap));
        return;
    }
    const { revision, kind, path, previous } = event;
    const verb = kind === 'set' && previous === undefined ? 'create' : kind;
    set(row, 'class', 'event-row');
    const address = kind === 'nop' ? link('tree', '/', { revision }) : link('tree', path, { revision });
    row.replaceChildren(
        h('a', { class: 'event-revision', href: address, title: 'Show the tree at this revision' }, integer(revision)),
        h('span', {}, h('span', { class: `tag tag-${kind}` }, verb)),
        h('a', { class: 'event-path code', href: kind === 'delete' ? link('history', path) : link('tree', path) },
            h('bdi', { dir: 'ltr', title: path }, readable(path))),
        h('span', { class: 'event-stamp', title: event.author }, event.time === undefined ? '' : `${moment(event.time)} `, visible(event.author ?? '')),
        h('span', { class: 'event-value code' }, excerpt(event)));
}

/** @param {import('../../types.js').StoreEvent} event */
function excerpt(event) {
    const { kind, encoding, length } = event;
    if (kind !== 'set') {
        return '';
    }
    if (encoding === 'text' || formatLabel(event) !== null) {
        return createDecodedPreview(event.path, event);
    }
    return h('span', { class: 'quiet' }, `binary, ${bytes(length)}`);
}
