using System.Text;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// Validates a write before it is forwarded to the leader. Rules that affect the replicated state are checked again there.
/// </summary>
internal static class WriteLimits
{
    /// <summary>Returns the error and message with which a write is rejected, or null if it is valid.</summary>
    public static (DoozerErrorCode Error, string Detail)? Describe(WriteRequest request, DoozerOptions options)
    {
        var (compares, then, otherwise) = request.Transaction;
        var parts = compares.Length + then.Length + otherwise.Length + (request.Read?.Length ?? 0);
        if (parts > DoozerTransaction.MaxParts)
        {
            return (DoozerErrorCode.LimitExceeded,
                $"the transaction has {parts} conditions, changes and reads; at most {DoozerTransaction.MaxParts} are allowed");
        }

        foreach (var path in request.Read ?? [])
        {
            if (DoozerPath.Describe(path, options.MaxPathLength) is { } problem)
            {
                return (DoozerErrorCode.BadPath, problem);
            }
        }

        foreach (var compare in compares)
        {
            if (!Enum.IsDefined(compare.Kind))
            {
                return (DoozerErrorCode.UnknownVerb,
                    $"this node's version does not support conditions of kind {(int)compare.Kind}; upgrade the nodes first");
            }

            if (DoozerPath.Describe(compare.Path, options.MaxPathLength) is { } problem)
            {
                return (DoozerErrorCode.BadPath, problem);
            }
        }

        return Describe(then, options) ?? Describe(otherwise, options);
    }

    private static string? DescribeControlWrite(DoozerWrite write) => write switch
    {
        { Kind: not WriteKind.Set } => null,
        { Path: ControlPaths.PurgedVersions } => DoozerPath.Describe(Encoding.UTF8.GetString(write.Value.Span)),
        _ when write.Path.StartsWith(ControlPaths.TokenLimits + "/", StringComparison.Ordinal) =>
            TokenLimits.Parse(write.Value.Span) is null ? TokenLimits.Syntax : null,
        { Path: not ControlPaths.VersionedDirectories } => null,
        { Lease.IsNone: false } => "the expiry of its lease would erase all versions; write it without a lease",
        _ => VersionList.TryParse(write.Value.Span, out _, out var problem) ? null : problem,
    };

    private static (DoozerErrorCode Error, string Detail)? Describe(DoozerWrite[] writes, DoozerOptions options)
    {
        foreach (var write in writes)
        {
            if (!Enum.IsDefined(write.Kind))
            {
                return (DoozerErrorCode.UnknownVerb,
                    $"this node's version does not support writes of kind {(int)write.Kind}; nothing was changed; "
                        + "upgrade the nodes first");
            }

            if (write.Kind != WriteKind.Nop && DoozerPath.Describe(write.Path, options.MaxPathLength) is { } problem)
            {
                return (DoozerErrorCode.BadPath, problem);
            }

            if (DescribeControlWrite(write) is { } invalid)
            {
                return (DoozerErrorCode.Other, $"cannot write {write.Path}: {invalid}");
            }
        }

        return ValueLimit.Describe(writes, options.MaxValueBytes) is { } excess
            ? (DoozerErrorCode.LimitExceeded, excess)
            : null;
    }
}
