namespace Orleans.Doozer;

/// <summary>Specifies why a request failed. Codes below 200 are those of the original Doozer protocol (doc/proto.md).</summary>
public enum DoozerErrorCode
{
    /// <summary>The request succeeded.</summary>
    None = 0,

    /// <summary>Two requests on one connection have the same tag.</summary>
    TagInUse = 1,

    /// <summary>The node does not support the verb.</summary>
    UnknownVerb = 2,

    /// <summary>The node cannot write, because it has not joined the cluster yet.</summary>
    ReadOnly = 3,

    /// <summary>The revision is older than the retained history, or belongs to a different store.</summary>
    TooLate = 4,

    /// <summary>
    /// The file's revision differs from the expected one, and nothing was changed. For a transaction, its conditions did not
    /// hold.
    /// </summary>
    RevisionMismatch = 5,

    /// <summary>The path or pattern is invalid.</summary>
    BadPath = 6,

    /// <summary>A required argument is missing.</summary>
    MissingArgument = 7,

    /// <summary>The offset is outside the list.</summary>
    Range = 8,

    /// <summary>The path, or a part of it, is a file where a directory is needed.</summary>
    NotDirectory = 20,

    /// <summary>The path is a directory where a file is needed.</summary>
    IsDirectory = 21,

    /// <summary>The path does not exist.</summary>
    NoEntry = 22,

    /// <summary>Another error occurred; the message has the details.</summary>
    Other = 127,

    /// <summary>The store has no majority, or elected no leader in time. The request was not applied.</summary>
    Unavailable = 200,

    /// <summary>The request may or may not have been applied.</summary>
    OutcomeUnknown = 201,

    /// <summary>A limit was exceeded (size, count, pending requests); nothing was changed.</summary>
    LimitExceeded = 202,

    /// <summary>The credentials do not permit the request.</summary>
    AccessDenied = 203,

    /// <summary>The lease to bind the file to has expired or was revoked; nothing was changed.</summary>
    LeaseEnded = 204,

    /// <summary>
    /// A lease file must begin with its TTL in milliseconds, from 1,000 to 86,400,000, and must not be bound to another lease.
    /// </summary>
    BadLease = 205,

    /// <summary>
    /// A file under <c>/ctl/cal</c> must be empty or contain the id of a member of this cluster; nothing was changed.
    /// </summary>
    NoMember = 206,

    /// <summary>
    /// The request would delete a voter's file, bind it to a lease, or remove the last voter; nothing was changed.
    /// </summary>
    VoteNeeded = 207,

    /// <summary>Only nodes can write this file under <c>/ctl</c>; nothing was changed.</summary>
    Reserved = 208,

    /// <summary>
    /// An operand or the sum of a <see cref="WriteKind.Add"/> is not a 64-bit integer, or its file is under <c>/ctl</c>; nothing
    /// was changed.
    /// </summary>
    BadCounter = 209,
}
