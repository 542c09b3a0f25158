// @ts-check
// Sends the commands of one or more buttons, one at a time, and shows their progress and failure beside them.

import { revealFailure } from './dialog.js';
import { fill, h, set } from './dom.js';
import { visible } from './visible.js';

export class Command {
    #isRunning = false;

    /** Shows the progress or the failure. Place it directly beside or below the buttons. */
    element = h('div', { class: 'command', role: 'status', 'data-testid': 'command' });

    /**
     * Sets a button's click handler. It ignores clicks while a command runs, and the second click of a double click, which may
     * land on a button that the first one has revealed.
     * @param {HTMLElement} button
     * @param {() => unknown} handler
     */
    bind(button, handler) {
        button.onclick = (event) => {
            if (event.detail <= 1 && !this.#isRunning) {
                handler();
            }
        };
    }

    /**
     * Runs a command, unless one is running. After a failure, the user can try again.
     * @param {HTMLElement} button
     * @param {{ progress: string, failure: string }} texts Such as "Pausing" and "The job was not paused".
     * @param {() => Promise<unknown>} send Rejects with an error whose message is the cause.
     * @returns {Promise<boolean>} Whether the command ran and succeeded.
     */
    async run(button, { progress, failure }, send) {
        if (this.#isRunning) {
            return false;
        }
        this.#isRunning = true;

        // A disabled button would lose the keyboard's focus.
        set(button, 'aria-disabled', 'true');
        fill(this.element, h('p', { class: 'command-progress quiet' }, `${progress}...`));
        try {
            await send();
            this.clear();
            return true;
        } catch (error) {
            this.#fail(failure, error);
            return false;
        } finally {
            this.#isRunning = false;
            set(button, 'aria-disabled', null);
        }
    }

    clear() {
        fill(this.element);
    }

    /** Removes the last failure, which the current state has superseded. */
    clearFailure() {
        if (!this.#isRunning) {
            this.clear();
        }
    }

    /**
     * @param {string} failure
     * @param {unknown} error
     */
    #fail(failure, error) {
        const cause = error instanceof Error ? error.message : String(error);
        let text = `${failure}: ${cause}`;

        // Without a reply from the node, or from the leader, the command may have been applied.
        if (error instanceof Error && 'status' in error && [0, 502, 504].includes(Number(error.status))) {
            text = `${failure}, or the reply was lost: ${cause}`;
        }
        fill(this.element, h('p', { class: 'notice warning' }, visible(text)));
        revealFailure(this.element);
    }
}
