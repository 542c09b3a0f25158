// @ts-check
// The services in discovery, with the address, owner and age of their instances.

import { findAll } from '../../api/find-all.js';
import { arrange } from '../../lib/arrange.js';
import { contentOf } from '../../lib/bytes.js';
import { fill, h, set, setText } from '../../lib/dom.js';
import { about, moment, plural } from '../../lib/format.js';
import { link } from '../../lib/paths.js';
import { tableHead } from '../../lib/table.js';
import { formatLabel } from '../../lib/value-format.js';
import { visibleName, visibleText } from '../../lib/visible.js';
import { AddressedFilter } from '../addressed-filter.js';
import { PolledPage } from '../polled-page.js';
import { findAddressProblem } from './service-address.js';

/**
 * @typedef {import('../../types.js').FoundFile} FoundFile
 * @typedef {import('../../types.js').FindAnswer} FindAnswer
 */

class AddressRow {
    address = h('a', { class: 'lock-name', 'data-testid': 'instance' });
    owner = h('td', { 'data-testid': 'instance-owner', 'data-label': 'Owner' });
    age = h('td', { 'data-testid': 'instance-age', 'data-label': 'Age' });
    problem = h('p', { class: 'notice warning', 'data-testid': 'instance-problem' });
    element = h('tr', {}, h('td', {}, h('span', { class: 'code' }, this.address), this.problem), this.owner, this.age);

    /**
     * @param {FoundFile} file
     * @param {number} now
     */
    draw(file, now) {
        const text = file.encoding === 'text' ? visibleText(contentOf(file)) : '(not text)';
        set(this.address, 'href', link('tree', file.path));
        setText(this.address, formatLabel(file) ?? (file.truncated ? `${text}...` : text));
        const problem = findProblem(file);
        set(this.problem, 'hidden', problem === '');
        setText(this.problem, problem);
        setText(this.owner, visibleText(file.author ?? 'Unknown'));
        setText(this.age, file.time === undefined ? 'Unknown' : about(Math.max(now - file.time, 0)));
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

    /**
     * @param {FoundFile[]} files The files to show.
     * @param {FoundFile[]} all
     * @param {number} now The node's time, because the browser's clock may be wrong.
     */
    draw(files, all, now) {
        fill(this.name, visibleName([...new Set(all.map(directoryOf))].map(nameOf).join(', ')));
        setText(this.count, plural(new Set(all.map(instanceOf)).size, 'instance'));
        arrange(this.addresses, this.#rows, files, (file) => file.path, () => new AddressRow(), (row, file) => row.draw(file, now));
    }
}

/**
 * A .NET instance with several addresses has the files ID, ID-1, ID-2 and so on.
 * @param {FoundFile} file
 * @returns {string}
 */
const instanceOf = (file) => file.path.replace(/(\/[0-9a-f]{32})-\d+$/, '$1');

/**
 * @param {FoundFile} file
 * @returns {string}
 */
const directoryOf = (file) => file.path.split('/')[2];

/**
 * Clients compare the names of services without regard to case.
 * @param {FoundFile} file
 * @returns {string}
 */
const serviceOf = (file) => nameOf(directoryOf(file)).toUpperCase();

/**
 * @param {FoundFile} file
 * @returns {string}
 */
const findProblem = (file) => findAddressProblem(file.encoding === 'text' ? contentOf(file) : '');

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
    /** @type {FindAnswer | null} */
    let found = null;
    const filter = new AddressedFilter('Search by service, address or owner', 'Only invalid addresses', draw);
    const page = new PolledPage(app.health, 'Services', async (signal) => {
        found = await findAll(app.http, { glob: '/service/**' }, signal);
        draw();
    });
    page.onShow = () => {
        if (filter.restore()) {
            draw();
        }
    };
    page.content.before(filter.element);
    page.content.after(filter.rest);
    return page;

    function draw() {
        if (found === null) {
            return;
        }
        const services = Map.groupBy(found.files, serviceOf);
        filter.isPartial = found.more;
        const shown = filter.select(
            found.files,
            (file) => [nameOf(directoryOf(file)), contentOf(file), file.author].join('\n'),
            (file) => findProblem(file) !== '');
        arrange(page.content, cards, [...Map.groupBy(shown, serviceOf)], ([service]) => service, () => new ServiceCard(),
            (card, [service, files]) => card.draw(files, services.get(service) ?? [], app.health.current.value?.at ?? Date.now()));
        if (services.size === 0 && app.session.current.value?.token) {
            page.summary.show('No service that this access token may read is announced.');
            return;
        }
        if (services.size === 0) {
            page.summary.show('No service is announced. An application announces itself with ', h('code', {}, 'AnnounceDoozerEndpoint'), '.');
            return;
        }
        const addresses = plural(found.files.length, 'address', 'addresses');
        page.summary.show(plural(services.size, 'service'), found.more ? `; only the first ${addresses} are read` : `, ${addresses}`);
    }
}
