// @ts-check
// The files of jobs, and what may be written to them: as .NET clients and the command line do (Orleans.Doozer.JobRules).

/**
 * @typedef {{ first: string, due: string, count: number, attempt: number }} Turn
 * @typedef {{ turn: Turn, began: string, ended: string, owner: string, error?: string }} End
 * @typedef {{ plan: { cron: string, zone: string }, next?: string, turn?: Turn, isPaused?: boolean, last?: End }
 *     & import('./job-status.js').RunFields} JobState
 * @typedef {{ name: string, path: string, revision: number, state: JobState | null, claim: string | null }} Job
 */

export const GLOB = '/job/*/*';

/** All jobs, by the names of their directories. */
export class JobModel {
    /** @type {Map<string, Job>} */
    #jobs = new Map();
    /** Long values are fetched separately, and may arrive out of order. @type {Map<string, number>} */
    #revisions = new Map();

    /** The paths of the states that cannot be parsed. @type {Set<string>} */
    unreadable = new Set();

    get jobs() {
        return [...this.#jobs.values()].filter((job) => job.state !== null).sort((left, right) => (left.path < right.path ? -1 : 1));
    }

    /** @param {string} path @returns {number} */
    revisionOf(path) {
        return this.#revisions.get(path) ?? 0;
    }

    clear() {
        this.#jobs.clear();
        this.unreadable.clear();
        this.#revisions.clear();
    }

    /** @param {string} path @param {number} revision @param {string | null} value null when the file is gone */
    take(path, revision, value) {
        if (revision < this.revisionOf(path)) {
            return;
        }
        this.#revisions.set(path, revision);
        const [, , directory, file] = path.split('/');
        const job = this.#jobs.get(directory) ?? { name: nameOf(directory), path: `/job/${directory}/state`, revision: 0, state: null, claim: null };
        this.#jobs.set(directory, job);
        if (file === 'claim') {
            job.claim = value;
        } else if (file === 'state') {
            job.revision = revision;
            job.state = parse(value);
            this.unreadable.delete(path);
            if (value !== null && job.state === null) {
                this.unreadable.add(path);
            }
        }
    }
}

/** Runs it once, in one of the processes that have it. @param {Job} job @returns {JobState} */
export function ask({ state }) {
    const now = new Date().toISOString();
    return { .../** @type {JobState} */ (state), turn: { first: now, due: now, count: 0, attempt: 0 } };
}

/** Runs it only when somebody asks for it. @param {Job} job @returns {JobState} */
export const pause = ({ state }) => ({ .../** @type {JobState} */ (state), isPaused: true });

/** Runs it again from its next due time on, which a process finds out. @param {Job} job @returns {JobState} */
export function resume({ state, claim }) {
    const { next, turn, retry, ...rest } = /** @type {JobState} */ (state);
    const isSkipped = claim === null && turn && turn.count > 0 && turn.attempt > 0;
    return { ...rest, isPaused: false, ...(isSkipped || !turn ? {} : { turn }), ...(isSkipped || !retry ? {} : { retry }) };
}

/** What applications call it; whoever made the directory by hand may have called it anything. @param {string} directory */
function nameOf(directory) {
    try {
        return decodeURIComponent(directory);
    } catch {
        return directory;
    }
}

/** @param {string | null} value @returns {JobState | null} */
function parse(value) {
    try {
        const state = JSON.parse(value ?? 'null');
        return typeof state?.plan?.cron === 'string' ? state : null;
    } catch {
        return null;
    }
}
