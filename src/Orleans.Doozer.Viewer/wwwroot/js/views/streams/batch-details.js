// @ts-check
// The details of one batch: why it has failed or blocks its stream, and its events.

import { h } from '../../lib/dom.js';
import { integer, plural } from '../../lib/format.js';
import { prettyJson, unescapeJson } from '../../lib/json.js';
import { link } from '../../lib/paths.js';
import { visible, visibleText } from '../../lib/visible.js';
import { describeCause, HANG_ADVICE } from './stream-words.js';

/**
 * @typedef {import('../../lib/dom.js').Child} Child
 * @typedef {import('./stream-feeds.js').Failure} Failure
 * @typedef {{ type?: string, json: string, truncated: boolean }} StreamEvent
 *
 * @typedef {object} Details
 * @property {string} path
 * @property {string} command The command that prints the whole batch.
 * @property {string} [traceId]
 * @property {Failure[]} failures
 * @property {boolean} encrypted
 * @property {string} [problem] Why events are missing.
 * @property {boolean} hasNames
 * @property {number} count
 * @property {StreamEvent[]} events
 */

const WITHOUT_RECORD = new Map([
    ['failed', "No cause is recorded. The silos' logs have it, in an error that names this batch's path."],
    ['waiting', "The recorded cause cannot be read. The silos' logs have it."],
]);

/**
 * @param {Details} details
 * @param {string} state
 * @returns {Child[]}
 */
export function describeBatch({ path, command, traceId, failures, encrypted, problem, hasNames, count, events }, state) {
    const cli = h('code', {}, visible(command));
    const links = h('p', { class: 'quiet' },
        traceId !== undefined && h('span', {}, 'Trace ', h('code', {}, visible(traceId)), '. '),
        'File ', h('a', { href: link('tree', path), class: 'code' }, visible(path)));
    if (encrypted) {
        return [h('p', {}, 'The batch is encrypted. With its key, this command prints its errors and events: ', cli), links];
    }
    const isShortened = events.length < count || events.some((event) => event.truncated);
    return [
        ...failures.map(describeFailure),
        failures.length === 0 && WITHOUT_RECORD.has(state) && h('p', { class: 'notice warning' }, WITHOUT_RECORD.get(state)),
        state === 'blocking' && h('p', {}, 'The silos keep trying to deliver this batch. After the last attempt, '
            + 'it is kept as failed, and its stream continues. To continue sooner, repair the subscriber, or discard the batch.'),
        state === 'waiting' && failures.some((failure) => failure.unanswered)
            && h('p', {}, 'This batch waits for its subscriber, whose handler may be busy with an earlier batch. '
                + 'After the last attempt, it is kept as failed.'),
        count > 0 && h('h3', {}, plural(count, 'event')),
        problem !== undefined && h('p', { class: 'notice warning' }, visible(`Events are missing: ${problem}.`)),
        count > 0 && !hasNames && h('p', {}, 'The fields are shown by their IDs instead of their names.',
            failures.length > 0 && ' The silo could not describe the events: they are large, have no JSON form, or a deployment '
            + 'has renamed or removed their class. Check that the application still has each class that is named below.'),
        ...events.map(describeEvent),
        isShortened && h('p', { class: 'notice' },
            `The batch is too large, so this list ends in event ${integer(events.length)}. To print all, run `, cli),
        links,
    ];
}

/**
 * @param {Failure} failure
 * @returns {HTMLElement}
 */
function describeFailure({ cause, reason, subscriber, attempts, unanswered, stackTrace }) {
    return h('div', { class: 'notice warning batch-failure', 'data-testid': 'batch-failure' },
        subscriber !== undefined && h('p', {}, 'Subscriber ', h('strong', {}, visible(subscriber)),
            attempts > 0 && `, ${plural(attempts, 'attempt')}`),
        h('p', {}, visible(reason)),
        h('p', {}, describeCause(cause), unanswered && ` ${HANG_ADVICE}`),
        stackTrace !== undefined && h('details', {}, h('summary', {}, 'Stack trace'), describeLines(stackTrace)));
}

/**
 * @param {StreamEvent} event
 * @returns {HTMLElement}
 */
function describeEvent({ type, json }) {
    return h('div', { 'data-testid': 'batch-event' },
        type !== undefined && h('p', { class: 'code' }, visible(type)),
        describeLines(unescapeJson(prettyJson(json) ?? json)));
}

/**
 * @param {string} text
 * @returns {HTMLElement}
 */
const describeLines = (text) => h('pre', { class: 'code' }, text.split(/\r?\n/).map((line) => visibleText(line)).join('\n'));
