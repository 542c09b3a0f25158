// @ts-check
// The words for the states and the causes that the node reports for streams and batches.

import { h } from '../../lib/dom.js';
import { plural } from '../../lib/format.js';
import { countHidden, visible } from '../../lib/visible.js';

/** @typedef {import('../../lib/dom.js').Child} Child */

/** The label and the color of each stream's status and each batch's state. */
const BADGES = new Map([
    ['blocked', ['Blocked', 'bad']],
    ['blocking', ['Blocking', 'bad']],
    ['failed', ['Failed', 'bad']],
    ['waiting', ['Waiting', 'warn']],
    ['delayed', ['Delayed', 'warn']],
    ['overdue', ['Overdue', 'warn']],
    ['queued', ['Queued', 'active']],
    ['scheduled', ['Scheduled', 'neutral']],
]);

const CAUSES = new Map([
    ['error', 'The call to the subscriber failed with this exception.'],
    ['rejected', "The subscriber rejected the batch, or the events' type or the stream's key does not fit it."],
    ['noHandler', 'The subscription has no handler. Its grain must subscribe or resume each time it activates.'],
    ['absent', 'No active silo has the class of the subscriber. Deploy that class, or retire the subscriber.'],
    ['unreadable', 'The file is not a batch, or the silos cannot decrypt it.'],
    ['slow', 'The call to the subscriber is still running, or waits for its turn.'],
    ['timedOut', 'The subscriber did not answer within the response timeout.'],
    ['noRoom', "The store or a token's quota has no room for the subscriber's writes. The batch waits, and does not fail."],
    ['unknown', 'The cause is unknown here. The batch may be healthy, and wait behind a handler that hangs on an earlier one.'],
]);

export const HANG_ADVICE = 'If the handler hangs, first discard any queued batch that would make it hang again, and then '
    + 'restart its silo. A discard alone interrupts no running handler.';

/** The name that stands for the streams of all encrypted batches of a provider. */
export const ENCRYPTED = '(encrypted)';

/**
 * Shows a stream's name without its escapes, unless it could then be taken for another name or could not be typed. A name with
 * escapes is that of `doozer streams`. The node searches both forms.
 * @param {string} name
 * @returns {string}
 */
export function displayName(name) {
    let parts;
    try {
        parts = name.split('/').map(decodeURIComponent);
    } catch (error) {
        if (!(error instanceof URIError)) {
            throw error;
        }

        // The name is shortened, or its bytes are not UTF-8.
        return name;
    }
    return parts[0].includes('/') || parts.some(isAmbiguous) ? name : parts.join('/');
}

/**
 * @param {string} text
 * @returns {boolean}
 */
const isAmbiguous = (text) => /%|^ | $| {2}|[^\S ]|\p{Default_Ignorable_Code_Point}/u.test(text)
    || countHidden(text) > 0 || text !== text.normalize();

/**
 * @param {import('./stream-feeds.js').StreamName} name
 * @returns {string}
 */
export const linkToStream = ({ service, provider, stream }) => `/streams?${new URLSearchParams({ service, provider, stream })}`;

/**
 * @param {string} state
 * @returns {HTMLElement}
 */
export function createBadge(state) {
    const [label, tone] = BADGES.get(state) ?? ['Unknown', 'neutral'];
    return h('span', { class: 'badge', 'data-tone': tone, 'data-testid': 'stream-state' }, label);
}

/**
 * @param {string} cause
 * @returns {string}
 */
export const describeCause = (cause) => CAUSES.get(cause) ?? 'This node does not know the cause that the silo has recorded.';

/**
 * @param {number} count
 * @param {string} [kind] Such as "failed".
 * @returns {string}
 */
export function countBatches(count, kind) {
    const prefix = kind === undefined ? '' : `${kind} `;
    return plural(count, `${prefix}batch`, `${prefix}batches`);
}

/**
 * @param {import('./stream-feeds.js').ProviderName} name
 * @returns {HTMLElement}
 */
export const describeProvider = ({ service, provider }) =>
    h('span', {}, h('strong', {}, visible(provider)), ' of the service ', h('strong', {}, visible(service)));

/**
 * @param {number} unexamined
 * @returns {string} A sentence about the batches that a list lacks, or an empty string if it covers all.
 */
export function describeUnexamined(unexamined) {
    return unexamined === 0 ? '' : `The node did not examine ${countBatches(unexamined, 'further')}; "doozer streams" lists all.`;
}

/** @returns {Child[]} */
export const describeEncryption = () => [
    'These batches are encrypted, and nodes have no keys, so their streams, errors and events are unknown here. With the key in ',
    h('code', {}, 'DOOZER_ENCRYPTION_KEY_FILE'), ', ', h('code', {}, 'doozer streams'), ' shows them.',
];
