// @ts-check
// The words for the states and the causes that the node reports for streams and batches.

import { h } from '../../lib/dom.js';
import { plural } from '../../lib/format.js';
import { visible } from '../../lib/visible.js';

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
]);

export const HANG_ADVICE = 'If the handler hangs, first discard any queued batch that would make it hang again, and then '
    + 'restart its silo. A discard alone interrupts no running handler.';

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
