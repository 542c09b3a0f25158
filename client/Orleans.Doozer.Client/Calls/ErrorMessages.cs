using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Builds the exceptions for store errors. The store returns a code, and a message only if that is not enough.</summary>
internal static class ErrorMessages
{
    /// <param name="code">The error code.</param>
    /// <param name="detail">The store's message, if any.</param>
    /// <param name="path">The request's path, or null if it has no single path.</param>
    /// <param name="expected">The revision that a write expected.</param>
    public static DoozerException CreateException(DoozerErrorCode code, string? detail, string? path, Revision? expected = null)
    {
        if (code == DoozerErrorCode.BadPath && path is not null)
        {
            return DoozerException.From(code, DoozerPath.Describe(path) ?? detail);
        }

        if (detail is not null)
        {
            return DoozerException.From(code, Glob.Explain(detail));
        }

        return DoozerException.From(code, path is null ? null : Describe(code, path, expected));
    }

    /// <summary>Creates the exception for a transaction that has failed.</summary>
    public static DoozerException CreateException(WriteReply reply, DoozerTransaction transaction) =>
        CreateException(reply, transaction.Then is [var only] ? only.Path : null, expected: null);

    /// <summary>Creates the exception for a write that has failed.</summary>
    public static DoozerException CreateException(WriteReply reply, string? path, Revision? expected)
    {
        var exception = CreateException(reply.Error, reply.Detail, path, expected);
        exception.IsThrottled = reply.RetryAfterMs > 0;
        exception.IsFull = reply.IsFull;
        return exception;
    }

    private static string? Describe(DoozerErrorCode code, string path, Revision? expected) => code switch
    {
        DoozerErrorCode.RevisionMismatch when expected == Revision.Missing => $"'{path}' exists already; nothing was changed",
        DoozerErrorCode.RevisionMismatch =>
            $"'{path}' is no longer at revision {expected}; nothing was changed; "
            + "read it again, then retry with its new revision",
        DoozerErrorCode.IsDirectory => $"'{path}' is a directory, not a file",
        DoozerErrorCode.NotDirectory => $"'{path}', or a part of it, is a file, not a directory",
        DoozerErrorCode.NoEntry => $"'{path}' does not exist",
        _ => $"'{path}': {DoozerException.From(code, null).Message}",
    };
}
