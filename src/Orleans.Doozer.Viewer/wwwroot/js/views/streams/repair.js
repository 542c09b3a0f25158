// @ts-check
// Confirms and sends the commands that retry or discard batches, and reports their results.

import { Command } from '../../lib/command.js';
import { openDialog } from '../../lib/dialog.js';
import { fill, h } from '../../lib/dom.js';
import { countBatches } from './stream-words.js';

/**
 * @typedef {import('../../lib/dom.js').Child} Child
 *
 * @typedef {object} Request
 * @property {'retry' | 'discard'} command
 * @property {string} subject The batches, such as "2 failed batches".
 * @property {number} count Their number.
 * @property {Child[]} scope Says which batches are taken, and which stay.
 * @property {string} warning
 * @property {string} route
 * @property {Record<string, string | number>} parameters
 *
 * @typedef {{ done: number }} Progress The number of batches that all attempts of a request are known to have taken.
 */

export const DISCARD_WARNING = 'Discarded events are deleted, and subscribers that have not handled them never will.';

const TEXTS = {
    retry: { verb: 'Retry', done: 'Retried', progress: 'Retrying', failure: 'The retry did not complete' },
    discard: { verb: 'Discard', done: 'Discarded', progress: 'Discarding', failure: 'The discard did not complete' },
};

export class Repairs {
    /** Shows the last result. It also takes the focus, because a command removes its own row. */
    element = h('div', { class: 'command', role: 'status', tabindex: '-1', 'data-testid': 'repair-result' });

    /**
     * @param {import('../../api/http.js').Http} http
     * @param {() => void} changed
     */
    constructor(http, changed) {
        this.http = http;
        this.changed = changed;
    }

    /**
     * Creates a button that opens a confirmation.
     * @param {string} label
     * @param {Request['command']} command
     * @param {() => Omit<Request, 'command'>} describe Describes the command as of the click.
     * @returns {HTMLElement}
     */
    createButton(label, command, describe) {
        const style = command === 'discard' ? 'button small danger' : 'button small';
        const button = h('button', { type: 'button', class: style }, label);
        new Command().bind(button, () => this.#confirm({ command, ...describe() }));
        return button;
    }

    clear() {
        fill(this.element);
    }

    /** @param {Request} request */
    #confirm(request) {
        const texts = TEXTS[request.command];
        const isDiscard = request.command === 'discard';
        const command = new Command();
        const style = isDiscard ? 'button danger' : 'button primary';
        const agree = h('button', { type: 'button', class: style, 'data-testid': 'agree' }, `${texts.verb} ${request.subject}`);
        const decline = h('button', { type: 'button', class: 'button', autofocus: true }, 'Cancel');
        const dialog = openDialog(`${texts.verb} ${request.subject}?`,
            h('p', { class: 'repair-scope' }, ...request.scope),
            request.warning !== '' && h('p', { class: isDiscard ? 'notice danger' : 'notice warning' }, request.warning),
            h('div', { class: 'editor-bar' }, agree, decline), command.element);
        const progress = { done: 0 };
        command.bind(decline, () => dialog.close());
        command.bind(agree, async () => {
            // Escape closes the dialog but does not stop the command, whose progress and failure must stay visible.
            dialog.onclose = () => {
                if (this.element.isConnected) {
                    fill(this.element, command.element);
                }
            };
            let result = '';
            const send = async () => {
                result = await this.#send(request, progress);
            };
            const succeeded = await command.run(agree, texts, send);
            dialog.onclose = null;
            if (succeeded) {
                dialog.close();
                fill(this.element, h('p', { class: 'notice' }, result));
                this.element.focus();
            }
        });
    }

    /**
     * Repeats a request until no batch remains, because the node takes a limited number at a time.
     * @param {Request} request
     * @param {Progress} progress
     * @returns {Promise<string>} The result.
     */
    async #send(request, progress) {
        const { command, route, parameters } = request;
        try {
            for (;;) {
                /** @type {{ done: number, kept: number, remaining: number, unexamined: number }} */
                const { done, kept, remaining, unexamined } = await this.http.change('POST', route, { ...parameters, command });
                progress.done += done;
                if (remaining === 0) {
                    return describeResult(request, progress.done, kept, unexamined);
                }
            }
        } catch (error) {
            if (progress.done > 0 && error instanceof Error) {
                error.message = `after ${countBatches(progress.done)}, ${error.message}`;
            }
            throw error;
        } finally {
            this.changed();
        }
    }
}

/**
 * Accounts for every batch that the user has confirmed.
 * @param {Request} request
 * @param {number} done
 * @param {number} kept The number of batches that the node has spared, because they changed after the list was read.
 * @param {number} unexamined The number of batches beyond the node's limit for a scan.
 * @returns {string}
 */
function describeResult({ command, count, parameters }, done, kept, unexamined) {
    const sentences = [`${TEXTS[command].done} ${countBatches(done)}.`];
    if (kept > 0) {
        sentences.push(`Kept ${countBatches(kept)} that had failed or been retried meanwhile.`);
    }

    // A batch that has failed meanwhile was counted only by a request that includes the queued ones.
    const gone = count - done - (parameters.batches === 'all' ? kept : 0);
    if (gone > 0 && unexamined > 0) {
        sentences.push(`${countBatches(gone)} may remain, because the node examines only a part of so large a backlog. `
            + "Use 'doozer streams' for the rest.");
    } else if (gone > 0) {
        sentences.push(`${countBatches(gone)} had already been delivered, retried or discarded.`);
    }
    return sentences.join(' ');
}
