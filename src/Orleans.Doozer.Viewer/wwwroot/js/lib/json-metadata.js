// @ts-check
// Removes the $id and $type properties that Orleans' serializer puts first in each object, where they would fill a preview.
// A null $ref is the mark that Doozer's storage adds to them.

/** A preview can end anywhere, so the end of the text also closes a string. */
const STRING = String.raw`"(?:[^"\\]|\\.)*(?:"|\\?$)`;
const PROPERTY = String.raw`\s*(?:"\$(?:id|type)"\s*(?::\s*(?:${STRING}|$)|$)|"\$ref"\s*:\s*null)`;

/** Other strings are matched as a whole, so that their content is never taken for a property. */
const TOKENS = new RegExp(String.raw`(\{)(?:${PROPERTY}\s*,?)+|,${PROPERTY}|(${STRING})`, 'gs');

/**
 * @param {string} text A value, or its start. Text that does not start like a JSON document is returned unchanged.
 * @returns {string}
 */
export function omitJsonMetadata(text) {
    return /^\s*[{[]/.test(text) ? text.replace(TOKENS, '$1$2') : text;
}
