// @ts-check
// A question in front of the page. The browser keeps the focus inside, closes it with Escape, and gives the focus back.

import { h } from './dom.js';

let made = 0;

/**
 * @param {string} title
 * @param {...(import('./dom.js').Child)} children
 */
export function openDialog(title, ...children) {
    const id = `dialog-${++made}`;
    const dialog = h('dialog', { class: 'dialog', 'aria-labelledby': id }, h('h2', { id }, title), ...children);
    dialog.addEventListener('close', () => {
        // The event is delivered later, when the dialog may be open again.
        if (!dialog.open) {
            dialog.remove();
        }
    });
    show(dialog);
    return dialog;
}

/** Closes every dialog as Escape does. A question belongs to the page that asked it. */
export function closeDialogs() {
    document.querySelectorAll('dialog').forEach((dialog) => dialog.close());
}

/**
 * Opens the dialog around an element again, if there is one. Closing it does not cancel its request, whose failure must be seen.
 * @param {Element} element
 */
export function revealFailure(element) {
    const dialog = element.closest('dialog');
    if (dialog && !dialog.open) {
        show(dialog);
    }
}

/** @param {HTMLDialogElement} dialog */
function show(dialog) {
    document.body.append(dialog);
    dialog.showModal();
}
