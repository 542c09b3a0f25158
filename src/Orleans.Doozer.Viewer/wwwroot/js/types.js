// @ts-check
// The shapes of the API (see docs/reference/http-api.md), for the type checker only: nothing here runs.

/**
 * @typedef {'none' | 'read' | 'write'} Access
 *
 * @typedef {object} Session
 * @property {Access} access
 * @property {boolean} signedIn
 * @property {boolean} canSignIn
 * @property {string} [csrf]
 * @property {'starting' | 'serving' | 'restarting' | 'stopped'} state
 * @property {string} [identity] changes with the user and the permissions; absent while the node does not know them
 * @property {string} [user] like `identity`, but independent of an access token's permissions
 * @property {string[]} [readable] the globs that the access token may read
 * @property {string} [token] the name of the session's access token
 * @property {string[]} [feeds] the feeds that the access token may receive
 * @property {string} [reason]
 * @property {string} [node]
 * @property {string} [store]
 * @property {string[]} [stores]
 * @property {string} [clusterName]
 * @property {string} [displayName]
 * @property {string} [clusterId]
 * @property {string} [address]
 * @property {string} [version]
 * @property {number} [revision]
 * @property {number} [oldestRevision]
 * @property {number} [maxValueBytes]
 *
 * @typedef {object} Entry a child of a directory; `changedAt` is this page's own: when it saw the change
 * @property {string} name
 * @property {'file' | 'directory' | 'missing'} kind
 * @property {number} [revision]
 * @property {number} [length]
 * @property {number} [changedAt]
 * @property {'text' | 'base64'} [encoding]
 * @property {string} [value]
 * @property {string} [preview]
 * @property {boolean} [truncated]
 *
 * @typedef {object} Value
 * @property {number} length
 * @property {'text' | 'base64'} encoding
 * @property {string} [value] absent if it is truncated
 * @property {string} [preview] the start of a truncated value
 * @property {boolean} truncated
 *
 * @typedef {{ time?: number, author?: string }} Stamp when something was changed, and by whom
 * @typedef {Value & Stamp & { at: number, path: string, revision: number, ephemeral?: boolean, expires?: number, tombstone?: boolean, writable?: boolean }} FileAnswer
 *
 * @typedef {{ revision: number, kind: 'set' | 'delete', beforeHistory?: boolean } & Stamp & Partial<Value>} Version
 * @typedef {{ at: number, path: string, oldest: number, more: boolean, versions: Version[], versioned?: boolean }} HistoryAnswer
 *
 * @typedef {{ revision: number, kind: 'set' | 'delete' | 'nop', path: string, previous?: number, changes?: number }
 *     & Stamp & Partial<Value>} StoreEvent
 *
 * @typedef {{ directory: string, count: number, entries?: Entry[], many?: boolean }} DirectoryChange
 * @typedef {{ type: 'tree', next: number, at: number, changes: DirectoryChange[] }} TreeFrame
 * @typedef {{ type: 'events', id: string, next: number, at: number, events: StoreEvent[] }} EventsFrame
 *
 * @typedef {{ at: number, path: string, count: number, more: boolean, entries: Entry[] }} TreeAnswer
 * @typedef {{ path: string, revision: number, length: number, changedAt?: number, time?: number, author?: string }
 *     & Partial<Value>} FoundFile
 * @typedef {{ at: number, glob: string, more: boolean, next?: string, files: FoundFile[] }} FindAnswer
 *
 * @typedef {object} ClusterNode
 * @property {string} node
 * @property {boolean} self
 * @property {boolean} reachable
 * @property {string} [problem]
 * @property {string} [name] what people call it
 * @property {string} [state] as `doozer status --json` says it
 * @property {string} [stateText] The column STATE of `doozer status`.
 * @property {boolean} [needsAttention]
 * @property {number} [awaySince]
 * @property {boolean} [awayLonger] it was away when somebody first looked
 * @property {string[]} [notices]
 * @property {'leader' | 'voter' | 'follower' | 'joining' | 'unknown'} role
 * @property {'leader' | 'voter' | 'follower' | 'standby' | 'none'} [clusterRole]
 * @property {string} [address]
 * @property {string} [hostname]
 * @property {string} [version]
 * @property {string} [zone]
 * @property {string} [web]
 * @property {boolean} [joined]
 * @property {boolean} [voter]
 * @property {string} [calSlot]
 * @property {boolean} [isBehind]
 * @property {string} [leader]
 * @property {string} [ballot]
 * @property {string} [promised]
 * @property {number} [decided]
 * @property {number} [applied]
 * @property {number} [accepted]
 * @property {number} [lag]
 * @property {number} [revision]
 * @property {number} [oldestRevision]
 * @property {number} [files]
 * @property {number} [bytes]
 * @property {number} [uptimeMs]
 * @property {string} [journal]
 * @property {number} [dataBytes]
 * @property {number} [freeBytes]
 *
 * @typedef {object} ClusterFrame
 * @property {number} at
 * @property {'good' | 'warning' | 'stopped'} standing
 * @property {string} sentence
 * @property {string} [nextStep]
 * @property {string} summary
 * @property {string} [remedy]
 * @property {string[]} [notices] The warnings of `doozer status` about the nodes.
 * @property {import('./views/space/capacity.js').Capacity[]} capacity
 * @property {number} [since]
 * @property {string} clusterName
 * @property {string} displayName
 * @property {string} clusterId
 * @property {string} store
 * @property {string} self
 * @property {string} [leader]
 * @property {ClusterNode[]} nodes
 *
 * @typedef {{ id: string, owner?: string, timeMs?: number, leftMs?: number }} Lease
 * @typedef {{ state: 'holds' | 'shares' | 'waits' | 'holdsOrWaits', path: string, revision: number, since?: number, owner: string, lease?: Lease, writable: boolean }} LockPlace
 *
 * @typedef {object} LockInfo
 * @property {string} name
 * @property {'lock' | 'election' | 'semaphore'} kind
 * @property {string} path
 * @property {number} count
 * @property {number} [waiting]
 * @property {Value} [published]
 * @property {LockPlace[]} queue
 *
 * @typedef {{ at: number, revision: number, leases: number, count: number, unexamined: number, waiting: number, contended: number, matching: number, problem?: string, locks: LockInfo[] }} LocksFrame
 *
 * @typedef {object} PaxosEvent
 * @property {number} n
 * @property {number} at
 * @property {string} kind
 * @property {'in' | 'out'} [way]
 * @property {string} [peer]
 * @property {string} [ballot]
 * @property {string} [promised]
 * @property {number} [slot]
 * @property {number} [bytes]
 * @property {number} [entries]
 * @property {boolean} [granted]
 * @property {string[]} [voters]
 *
 * @typedef {object} PaxosNode
 * @property {string} node
 * @property {boolean} self
 * @property {boolean} reachable
 * @property {string} [leader]
 * @property {string} [ballot]
 * @property {string} [promised]
 * @property {number} [accepted]
 * @property {number} [decided]
 * @property {number} [applied]
 * @property {boolean} [voter]
 * @property {Record<string, number>} [counts]
 * @property {number} [dropped]
 * @property {PaxosEvent[]} [events]
 *
 * @typedef {{ at: number, nodes: PaxosNode[] }} PaxosFrame
 *
 * @typedef {object} SeriesPoint
 * @property {number} at
 * @property {number} writes
 * @property {number} writeFailures
 * @property {number} [writeP50]
 * @property {number} [writeP99]
 * @property {number} reads
 * @property {number} [readP50]
 * @property {number} [readP99]
 * @property {number} watchEvents
 * @property {number} syncs
 * @property {number} [syncP50]
 * @property {number} [syncP99]
 * @property {number} revisions
 */

export {};
