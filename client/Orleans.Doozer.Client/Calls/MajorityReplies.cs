using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Identifies the replies that needed a majority. An isolated node can send all others.</summary>
internal static class MajorityReplies
{
    /// <remarks>An isolated leader can repeat the result of an applied write, but only until it resigns.</remarks>
    public static bool Includes(WriteReply reply) => reply.Error is DoozerErrorCode.None or DoozerErrorCode.RevisionMismatch;

    public static bool Includes(object? request, DoozerRead read, ReadStatus status) =>
        (read.Consistency == ReadConsistency.Linearizable || request is LeaseRequest)
        && status.Error
            is DoozerErrorCode.None or DoozerErrorCode.NoEntry or DoozerErrorCode.IsDirectory or DoozerErrorCode.NotDirectory;

    /// <summary>Determines whether an isolated node can always answer a request.</summary>
    public static bool IsLocal(object? request, DoozerRead read) =>
        read.Consistency == ReadConsistency.Local && request is not LeaseRequest;
}
