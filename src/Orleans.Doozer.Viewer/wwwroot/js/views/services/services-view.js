// @ts-check
// The services in discovery, with the address, owner and age of their instances.

import { arrange } from '../../lib/arrange.js';
import { fill, h, set, setText } from '../../lib/dom.js';
import { about, moment, plural } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { tableHead } from '../../lib/table.js';
import { formatLabel } from '../../lib/value-format.js';
import { visible, visibleText } from '../../lib/visible.js';
import { PolledPage } from '../polled-page.js';

/**
 * @typedef {import('../../types.js').FoundFile} FoundFile
 * @typedef {import('../../types.js').FindAnswer} FindAnswer
 */

const ADDRESSES_MAX = 1000;

class AddressRow {
    address = h('a', { class: 'lock-name', 'data-testid': 'instance' });
    owner = h('td', { 'data-testid': 'instance-owner' });
    age = h('td', { 'data-testid': 'instance-age' });
    element = h('tr', {}, h('td', { class: 'code' }, this.address), this.owner, this.age);

    /** @param {FoundFile} file */
    draw(file) {
        const text = file.encoding === 'text' ? visibleText(file.value ?? '') : '(not text)';
        set(this.address, 'href', link('tree', file.path));
        setText(this.address, formatLabel(file) ?? (file.truncated ? `${text}...` : text));
        setText(this.owner, visibleText(file.author ?? 'Unknown'));
        setText(this.age, file.time === undefined ? 'Unknown' : about(Math.max(Date.now() - file.time, 0)));
        set(this.age, 'title', file.time !== undefined && `Announced at ${moment(file.time)}`);
    }
}

class ServiceCard {
    /** @type {Map<string, AddressRow>} */
    #rows = new Map();

    name = h('h2', {});
    count = h('span', { class: 'badge' });
    addresses = h('tbody', {});
    element = h('article', { class: 'card lock', 'data-testid': 'service' },
        h('div', { class: 'lock-head' }, this.name, this.count),
        h('table', { class: 'plain instances' }, tableHead('Address', 'Owner', 'Age'), this.addresses));

    /** @param {[string, FoundFile[]]} service The name of the service's directory, and its files. */
    draw([directory, files]) {
        fill(this.name, visible(nameOf(directory)));
        setText(this.count, plural(new Set(files.map(instanceOf)).size, 'instance'));
        arrange(this.addresses, this.#rows, files, (file) => file.path, () => new AddressRow(), (row, file) => row.draw(file));
    }
}

/**
 * A .NET instance with several addresses has the files ID, ID-1, ID-2 and so on.
 * @param {FoundFile} file
 * @returns {string}
 */
const instanceOf = (file) => file.path.replace(/(\/[0-9a-f]{32})-\d+$/, '$1');

/**
 * @param {string} directory
 * @returns {string}
 */
function nameOf(directory) {
    try {
        return decodeURIComponent(directory);
    } catch {
        // A directory that was created by hand need not be a valid escaped name.
        return directory;
    }
}

/**
 * @param {import('../../main.js').App} app
 * @returns {PolledPage}
 */
export function create(app) {
    /** @type {Map<string, ServiceCard>} */
    const cards = new Map();
    const page = new PolledPage('Services', async (signal) => {
        /** @type {FindAnswer} */
        const found = await app.http.get('/api/find', { glob: '/service/**', values: 'true', limit: ADDRESSES_MAX }, signal);
        const services = [...Map.groupBy(found.files, (file) => file.path.split('/')[2])];
        arrange(page.content, cards, services, ([name]) => name, () => new ServiceCard(), (card, service) => card.draw(service));
        if (services.length === 0) {
            fill(page.summary, 'No service is announced. An application announces itself with ', h('code', {}, 'AnnounceDoozerEndpoint'), '.');
            return;
        }
        const rest = found.more ? `; only the first ${plural(found.files.length, 'address', 'addresses')} are shown` : '';
        fill(page.summary, plural(services.length, 'service'), rest);
    });
    return page;
}
