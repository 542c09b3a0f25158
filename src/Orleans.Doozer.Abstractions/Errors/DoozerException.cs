namespace Orleans.Doozer;

/// <summary>
/// The base class of all store errors. Nothing was changed, unless it is a <see cref="DoozerOutcomeUnknownException"/>.
/// </summary>
[GenerateSerializer, Alias("doozer.Exception")]
public class DoozerException : Exception
{
    /// <summary>Creates an exception with an error code and a message.</summary>
    public DoozerException(DoozerErrorCode code, string message)
        : base(message) => Code = code;

    /// <summary>Creates an exception with an error code, a message and an inner exception.</summary>
    public DoozerException(DoozerErrorCode code, string message, Exception? inner)
        : base(message, inner) => Code = code;

    /// <summary>Gets the error code, which has the same value as in the wire protocol.</summary>
    [Id(0)]
    public DoozerErrorCode Code { get; }

    /// <summary>Gets or sets whether the store or a quota had no room, so that the same write can succeed later.</summary>
    /// <remarks>
    /// It is a field instead of a subclass, because a caller of another version must be able to read the exception.
    /// </remarks>
    [Id(1)]
    internal bool IsFull { get; set; }

    /// <summary>Gets or sets whether a rate or an overload rejected a transaction, despite the retries.</summary>
    [field: NonSerialized]
    internal bool IsThrottled { get; set; }

    /// <summary>Gets whether a size limit, a quota or a full store rejected a write, so that a smaller one may succeed.</summary>
    internal bool LacksRoom => Code == DoozerErrorCode.LimitExceeded && !IsThrottled;

    /// <summary>Creates an exception of the type that corresponds to an error code.</summary>
    public static DoozerException From(DoozerErrorCode code, string? detail) => code switch
    {
        DoozerErrorCode.RevisionMismatch => new DoozerRevisionMismatchException(
            detail ?? "the file was changed after the revision that you gave; read it again, then retry with its new revision"),
        DoozerErrorCode.TooLate => new DoozerTooLateException(
            detail ?? "the revision is no longer in the history; read the current state and continue from its revision"),
        DoozerErrorCode.BadPath => new DoozerBadPathException(detail ?? "the path is not valid"),
        DoozerErrorCode.OutcomeUnknown => new DoozerOutcomeUnknownException(
            detail ?? "the write may or may not have happened; read the file to find out"),
        DoozerErrorCode.Unavailable => new DoozerUnavailableException(
            detail ?? "no majority of the voters answers; nothing was changed; try again later"),
        _ => new DoozerException(code, detail ?? Describe(code)),
    };

    private static string Describe(DoozerErrorCode code) => code switch
    {
        DoozerErrorCode.NotDirectory => "the path, or a part of it, is a file, not a directory",
        DoozerErrorCode.IsDirectory => "the path is a directory, not a file",
        DoozerErrorCode.NoEntry => "there is nothing at the path",
        DoozerErrorCode.ReadOnly => "this node has not joined the cluster yet and cannot write; wait, or use another node",
        DoozerErrorCode.LimitExceeded => "a limit was exceeded; nothing was changed",
        DoozerErrorCode.AccessDenied => "the secret does not allow this",
        DoozerErrorCode.LeaseEnded => "the lease has ended; nothing was changed; acquire a new one",
        DoozerErrorCode.BadLease => "a lease file must begin with a TTL from 1 s to 24 h, in milliseconds; nothing was changed",
        DoozerErrorCode.NoMember => "only a node that has joined this cluster can vote, "
            + "and the file takes its id without a line end, or nothing; "
            + "nothing was changed; add voters with 'doozer members add <node>'",
        DoozerErrorCode.VoteNeeded => "a voter's file cannot be deleted or bound to a lease, and the last voter cannot be "
            + "removed; nothing was changed; "
            + "remove voters with 'doozer members remove <node>', and add another before removing the last",
        DoozerErrorCode.Reserved => "the nodes write this file themselves; nothing was changed; exclude /ctl when you copy or "
            + "delete a whole tree, "
            + "and change the voters with 'doozer members'",
        DoozerErrorCode.BadCounter => "cannot add to this file; nothing was changed; it must be outside /ctl, and its value, the "
            + "number and their sum must be 64-bit decimal integers",
        DoozerErrorCode.MissingArgument => "an argument is missing",
        DoozerErrorCode.Range => "the offset is past the end of the list",
        _ => $"the request was refused: {code}",
    };
}

/// <summary>
/// Thrown when a compare-and-set fails because the file's revision is not the expected one. Nothing was changed.
/// </summary>
[GenerateSerializer, Alias("doozer.RevisionMismatch")]
public sealed class DoozerRevisionMismatchException(string message) : DoozerException(DoozerErrorCode.RevisionMismatch, message);

/// <summary>
/// Thrown when a revision is older than the retained history, or belongs to a different store because the cluster was
/// bootstrapped again or restored. Read the current state and continue from its revision.
/// </summary>
[GenerateSerializer, Alias("doozer.TooLate")]
public sealed class DoozerTooLateException(string message) : DoozerException(DoozerErrorCode.TooLate, message);

/// <summary>Thrown when a path or pattern is invalid.</summary>
[GenerateSerializer, Alias("doozer.BadPath")]
public sealed class DoozerBadPathException(string message) : DoozerException(DoozerErrorCode.BadPath, message);

/// <summary>Thrown when the store is unavailable. The request was not applied and can be retried.</summary>
[GenerateSerializer, Alias("doozer.Unavailable")]
public sealed class DoozerUnavailableException(string message) : DoozerException(DoozerErrorCode.Unavailable, message)
{
    /// <summary>Gets or sets the address of the calling silo, if a node rejected it because it was declared dead.</summary>
    [Id(0)]
    internal string? DeadSilo { get; set; }

    /// <summary>Gets or sets a cause that is not sent to other processes.</summary>
    [field: NonSerialized]
    internal Exception? LocalCause { get; set; }

    /// <summary>Returns the root cause, which is a <see cref="KeyNotFoundException"/> if a silo has found no active node.</summary>
    public override Exception GetBaseException() => LocalCause ?? base.GetBaseException();
}

/// <summary>Thrown by a silo that does not host the store. The application sees it only if no known silo hosts it.</summary>
[GenerateSerializer, Alias("doozer.StoreMissing")]
internal sealed class StoreMissingException(string message) : DoozerException(DoozerErrorCode.Unavailable, message)
{
    /// <summary>The remedy, with the line of code that adds the store.</summary>
    public const string Remedy =
        "add it to each silo, with UseOrleans(silo => silo.AddDoozer(store => store.DataDirectory = \"data\"))";
}

/// <summary>
/// Thrown when a request may or may not have been applied, and may still be. Sending a new request could apply the change twice;
/// read the file to find out what happened.
/// </summary>
[GenerateSerializer, Alias("doozer.OutcomeUnknown")]
public sealed class DoozerOutcomeUnknownException : DoozerException
{
    /// <summary>Creates an exception with a message.</summary>
    public DoozerOutcomeUnknownException(string message)
        : base(DoozerErrorCode.OutcomeUnknown, message)
    {
    }

    /// <summary>Creates an exception with its cause, such as a cancellation after the request was sent.</summary>
    public DoozerOutcomeUnknownException(string message, Exception? inner)
        : base(DoozerErrorCode.OutcomeUnknown, message, inner)
    {
    }
}
