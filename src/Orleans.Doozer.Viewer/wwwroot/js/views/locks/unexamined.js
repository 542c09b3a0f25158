// @ts-check
// A node examines a bounded number of locks, and only counts the rest.

import { plural } from '../../lib/format.js';

/**
 * @param {import('../../types.js').LocksFrame} frame
 * @returns {string} A sentence about the locks whose waiters are unknown, or an empty string.
 */
export function describeUnexamined({ unexamined }) {
    return unexamined > 0 ? `${plural(unexamined, 'further lock was', 'further locks were')} not examined, and may have waiters.` : '';
}
