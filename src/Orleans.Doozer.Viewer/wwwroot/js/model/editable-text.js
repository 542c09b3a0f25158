// @ts-check
// Converts a value to the text of an editor and back. A text field turns every line ending into "\n".

import { textUnlessBinary } from '../lib/binary.js';

/** @typedef {{ text: string, lineEnd: string }} EditableText */

const LINE_ENDS = /\r\n|\r|\n/g;

/**
 * Returns the text to edit, or the reason why saving it would not give the same bytes.
 * @param {string | null} content The value as UTF-8 text, or null if it is not.
 * @returns {EditableText | { problem: string }}
 */
export function toEditable(content) {
    if (content === null || textUnlessBinary(new TextEncoder().encode(content), false) === null) {
        return { problem: 'This value is binary, so it cannot be edited as text.' };
    }
    const editable = { text: content.replace(LINE_ENDS, '\n'), lineEnd: content.match(LINE_ENDS)?.[0] ?? '\n' };
    if (fromEditable(editable) !== content) {
        return { problem: 'This value has mixed line endings, which the editor cannot keep.' };
    }
    return editable;
}

/**
 * @param {EditableText} editable
 * @returns {string}
 */
export function fromEditable({ text, lineEnd }) {
    return text.replaceAll('\n', lineEnd);
}
