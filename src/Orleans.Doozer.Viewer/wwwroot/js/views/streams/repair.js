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
 * @property {Child[]} scope Says which batches are taken, and which stay.
 * @property {string} warning
 * @property {string} route
 * @property {Record<string, string | number>} parameters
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
        command.bind(decline, () => dialog.close());
        command.bind(agree, async () => {
            // Escape closes the dialog but does not stop the command, whose progress and failure must stay visible.
            dialog.onclose = () => fill(this.element, command.element);
            let result = '';
            const send = async () => {
                result = await this.#send(request);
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
     * @returns {Promise<string>} The result.
     */
    async #send({ command, route, parameters }) {
        let done = 0;
        let gone = 0;
        try {
            for (let remaining = 1; remaining > 0;) {
                /** @type {{ done: number, gone: number, remaining: number }} */
                const result = await this.http.change('POST', route, { ...parameters, command });
                done += result.done;
                gone += result.gone;
                remaining = result.remaining;
            }
        } catch (error) {
            if (done > 0 && error instanceof Error) {
                error.message = `after ${countBatches(done)}, ${error.message}`;
            }
            throw error;
        } finally {
            this.changed();
        }
        if (done === 0) {
            return 'Nothing was changed, because the batches had already been delivered, moved or deleted.';
        }
        const rest = gone > 0 ? ` A silo or another operator had removed ${countBatches(gone)} meanwhile.` : '';
        return `${TEXTS[command].done} ${countBatches(done)}.${rest}`;
    }
}
