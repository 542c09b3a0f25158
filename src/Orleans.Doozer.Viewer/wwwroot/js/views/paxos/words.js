// @ts-check
// The events of Paxos in plain sentences, for who learns it by watching.

import { integer, plural, shortBallot } from '../../lib/format.js';
import { quorumOf } from '../../model/paxos/state.js';

/**
 * @typedef {import('../../model/paxos/merge.js').StoryEvent} StoryEvent
 * @typedef {import('../../model/paxos/state.js').State} State
 * @typedef {(id: string | undefined) => string} Name
 */

/** The five stations of a slot's life, and what else there is to see. */
export const PHASES = [
    { kind: 'prepare', name: 'Prepare', note: 'may I lead with this ballot?' },
    { kind: 'promise', name: 'Promise', note: 'yes, and I reject lower ballots' },
    { kind: 'accept', name: 'Accept', note: 'please accept this batch' },
    { kind: 'accepted', name: 'Accepted', note: 'done, it is on my disk' },
    { kind: 'decided', name: 'Decided', note: 'a majority accepted it' },
];

/** @type {Record<string, string>} */
const EXPLANATIONS = {
    preVote: 'A voter that no longer hears the leader first asks the others. Those that still hear the leader say no. A partitioned node therefore cannot disrupt a healthy cluster. No promise is made yet.',
    prepare: 'Phase 1, once for each leader. A ballot is a numbered attempt to lead. A voter that promises it rejects every lower ballot from then on. So an old leader can no longer decide anything.',
    promise: 'The voter writes its promise to disk before it answers. The answer also contains what it accepted under earlier ballots. That may already be decided, so the new leader proposes it again.',
    accept: 'Phase 2, once for each slot. The leader collects new changes into one batch, puts it into the next free slot of the log and asks every voter to accept it.',
    accepted: 'A vote. The voter sends it only after the batch is on disk. When a majority has accepted the same ballot in a slot, its batch is decided. Every later majority contains at least one of these voters, so no later leader can miss the batch.',
    rejected: 'This voter has promised a higher ballot: another node leads now, or tried to. The rejected node gives up its ballot. To lead, it needs a higher one.',
    decided: 'Every node applies the decided slots in order and leaves none out. So all nodes make the same changes to their trees and give them the same revisions.',
    leader: 'A leader makes Paxos fast: phase 1 is done only once, and each write needs only one round trip. Ballots and majorities make it safe, even when two nodes believe that they lead.',
    voters: 'The list of voters is data in the store (/ctl/cal), and changes like any other file. The new voters vote from a later slot on, which is the same slot on all nodes.',
    fetch: 'A node that lacks decided slots copies them from another node. They are already decided, so no vote is needed.',
    alreadyDecided: 'The sender is far behind: the slot is already decided, and this node keeps it only in a snapshot. The sender stops leading and catches up.',
};
const SAME = { preVoteReply: 'preVote', fetched: 'fetch' };

/** @param {string} kind */
export const explanation = (kind) => EXPLANATIONS[/** @type {Record<string, string>} */ (SAME)[kind] ?? kind] ?? '';

/**
 * One step as a sentence. `state` is the state after it.
 * @param {StoryEvent[]} events
 * @param {State} state
 * @param {Name} name
 */
export function sentence(events, state, name) {
    const [event] = events;
    const me = name(event.node);
    const others = listOf(events.map(({ node, peer }) => (peer === node ? 'itself' : name(peer))));
    return (event.way === 'in' ? arrives : does)(event, me, others, state, name);
}

/** @param {StoryEvent} event @param {string} me @param {string} others @param {State} state @param {Name} name @returns {string} */
function does(event, me, others, state, name) {
    const { kind, ballot, slot, peer } = event;
    switch (kind) {
        case 'preVote': return `${me} no longer hears the leader and asks ${others}: would you elect me?`;
        case 'preVoteReply': return `${me} tells ${others}: ${event.granted ? 'yes, I do not hear the leader either' : 'no, I still hear the leader'}.`;
        case 'prepare': return `${me} asks ${others} to promise ballot ${shortBallot(ballot)}.`;
        case 'promise': return `${me} promises ballot ${shortBallot(ballot)} to ${others}${event.entries ? `, and sends ${plural(event.entries, 'entry', 'entries')} that it had accepted` : ''}.`;
        case 'accept': return `${me} asks ${others} to accept slot ${integer(slot)}${event.bytes === undefined ? '' : ` (${integer(event.bytes)} bytes)`} with ballot ${shortBallot(ballot)}.`;
        case 'accepted': return `${me} has accepted slot ${integer(slot)}, has it on disk and tells ${others}.`;
        case 'rejected': return `${me} rejects ballot ${shortBallot(ballot)} of ${others}, because it promised ballot ${shortBallot(event.promised)}.`;
        case 'alreadyDecided': return `${me} tells ${others}: slot ${integer(slot)} is already decided and in my snapshot.`;
        case 'fetch': return `${me} lacks the slots from ${integer(slot)} on and asks ${others} for them.`;
        case 'fetched': return `${me} sends ${plural(event.entries ?? 0, 'decided slot')} to ${others}.`;
        case 'decided': return `${me} knows that all slots up to ${integer(slot)} are decided, and has applied them.`;
        case 'leader': return peer ? (peer === event.node ? `${me} leads with ballot ${shortBallot(ballot)}.` : `${me} follows ${name(peer)}, which leads with ballot ${shortBallot(ballot)}.`)
            : `${me} has lost its leader.`;
        case 'voters': return `The voters are ${listOf((event.voters ?? []).map(name))}${slot === undefined ? '' : `, from slot ${integer(slot)} on`}.`;
        default: return `${me}: ${kind}`;
    }
}

/** @param {StoryEvent} event @param {string} me @param {string} other @param {State} state @returns {string} */
function arrives(event, me, other, state) {
    const { kind, ballot, slot, peer } = event;
    const from = peer === event.node ? 'its own acceptor' : other;
    const { voters, majority } = quorumOf(state);
    switch (kind) {
        case 'accepted': {
            const votes = state.slots.get(slot ?? 0)?.votes.size ?? 0;
            return `${me} counts the vote of ${from} for slot ${integer(slot)}: ${votes} of ${voters}${votes === majority ? ', a majority' : ''}.`;
        }
        case 'promise': {
            const promises = state.elections.find((election) => election.ballot === ballot)?.promises.size ?? 0;
            return `${me} counts the promise of ${from}: ${promises} of ${voters}${promises === majority ? ', a majority: it may lead' : ''}.`;
        }
        case 'preVoteReply': return `${me} gets the answer of ${from}: ${event.granted ? 'yes' : 'no'}.`;
        case 'rejected': return `${me} learns from ${from} that its ballot ${shortBallot(ballot)} is too low: ${shortBallot(event.promised)} was promised.`;
        case 'accept': return `${me} receives slot ${integer(slot)} from ${from}.`;
        case 'prepare': return `${me} receives the request of ${from} to promise ballot ${shortBallot(ballot)}.`;
        case 'preVote': return `${me} receives the question of ${from}.`;
        case 'fetch': return `${from} asks ${me} for slots from ${integer(slot)} on.`;
        case 'fetched': return `${me} gets ${plural(event.entries ?? 0, 'decided slot')} from ${from}.`;
        case 'alreadyDecided': return `${me} learns from ${from} that slot ${integer(slot)} is already decided.`;
        default: return `${me} gets ${kind} from ${from}.`;
    }
}

/** @param {string[]} names */
function listOf(names) {
    const distinct = [...new Set(names)];
    return distinct.length < 2 ? distinct.join('') : `${distinct.slice(0, -1).join(', ')} and ${distinct[distinct.length - 1]}`;
}
