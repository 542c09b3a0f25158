// @ts-check
// Divides the restore of a directory into requests that each fit into one transaction.

/** @typedef {{ path: string, revision?: number, wasLength?: number }} RestoredFile */

/** One transaction changes at most this many files (http-api.md). */
const FILES_MAX = 64;

/**
 * Deletions come first, so that a file can replace a directory, and the reverse.
 * @param {RestoredFile[]} files
 * @param {number} maxBytes the node's limit for the values of a transaction
 * @returns {{ path: string, revision: number }[][]}
 */
export function toRestoreSteps(files, maxBytes) {
    const deletions = files.filter((file) => file.wasLength === undefined);
    const writes = files.filter((file) => file.wasLength !== undefined);
    /** @type {{ path: string, revision: number }[][]} */
    const steps = [];
    let bytes = 0;
    for (const { path, revision = 0, wasLength = 0 } of [...deletions, ...writes]) {
        if (steps.length === 0 || steps[steps.length - 1].length === FILES_MAX || bytes + wasLength > maxBytes) {
            steps.push([]);
            bytes = 0;
        }
        steps[steps.length - 1].push({ path, revision });
        bytes += wasLength;
    }
    return steps;
}
