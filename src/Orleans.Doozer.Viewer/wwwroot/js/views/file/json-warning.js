// @ts-check
// Asks before a JSON document is replaced with text that is not valid JSON.

import { h } from '../../lib/dom.js';
import { ask } from '../../lib/question.js';
import { visible } from '../../lib/visible.js';

/**
 * Returns the parser's complaint, or null for valid JSON. .NET ignores a byte order mark, which JSON.parse rejects.
 * @param {string} text
 * @returns {string | null}
 */
function findProblem(text) {
    try {
        JSON.parse(text.replace(/^\uFEFF/, ''));
        return null;
    } catch (error) {
        if (error instanceof SyntaxError || error instanceof RangeError) {
            return error.message;
        }
        throw error;
    }
}

/**
 * Numbers and words such as true are valid JSON too, but they are ordinary settings.
 * @param {string | null} text
 * @returns {boolean}
 */
export function isJsonDocument(text) {
    return text !== null && /^\s*[{[]/.test(text) && findProblem(text) === null;
}

/**
 * Resolves to true if the text is valid JSON, or if the user wants to save it anyway.
 * @param {string} text
 * @returns {Promise<boolean>}
 */
export function confirmJson(text) {
    const problem = findProblem(text);
    if (problem === null) {
        return Promise.resolve(true);
    }
    return ask('Save invalid JSON?', { action: 'Save anyway' },
        h('p', {}, 'The stored value is valid JSON, but the new one is not. Applications that parse it may fail.'),
        h('p', { class: 'notice warning' }, visible(problem)));
}
