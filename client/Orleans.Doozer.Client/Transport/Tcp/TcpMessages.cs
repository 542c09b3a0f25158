using Google.Protobuf;
using Google.Protobuf.Collections;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>Converts between the client's requests and replies and the messages of the Doozer protocol.</summary>
internal static class TcpMessages
{
    // The protocol has no kind 0.
    private const int Nop = 4;
    private const int NotNewer = 5;

    public static TransactionCall ToCall(WriteRequest request)
    {
        var (id, transaction) = (request.Id, request.Transaction);
        var call = new TransactionCall { Id = new() { Client = ToBytes(id.Client), Sequence = id.Sequence, Since = id.Since } };
        foreach (var compare in transaction.If)
        {
            call.Compares.Add(new TransactionCompare
            {
                Path = compare.Path,
                Kind = compare.Kind == CompareKind.NotNewer ? NotNewer : (int)compare.Kind,
                Revision = compare.Revision.Value,
                Value = UnsafeByteOperations.UnsafeWrap(compare.Value),
                Lease = compare.Lease.Value,
            });
        }

        Add(call.Then, transaction.Then);
        Add(call.Otherwise, transaction.Else);
        call.Reads.AddRange(request.Read ?? []);
        return call;
    }

    public static ReadCall ToCall(int kind, PathRequest request)
    {
        var call = new ReadCall
        {
            Kind = kind,
            Path = request.Path,
            Consistency = (int)request.Read.Consistency,
            Revision = request.Read.Revision.Value,
            Limit = request.Limit,
        };
        if (request.After is { } after)
        {
            call.After = after;
        }

        if (request.Before is { } before)
        {
            call.Before = before;
        }

        if (request.WaitMs > 0)
        {
            call.WaitMs = request.WaitMs;
        }

        return call;
    }

    public static FollowCall ToCall(WatchStreamRequest request) => new()
    {
        Stream = ToBytes(request.Stream),
        WaitMs = (int)request.MaxWait.TotalMilliseconds,
        Limit = request.Limit,
    };

    public static WatchCall ToCall(WatchStreamChange change)
    {
        var call = new WatchCall { Stream = ToBytes(change.Stream), Number = change.Number };
        call.Added.AddRange(change.Added.Select(added => new WatchedPattern { Glob = added.Glob, From = added.From.Value }));
        call.Removed.AddRange(change.Removed);
        return call;
    }

    /// <summary>Converts the error of a response, if it has one.</summary>
    public static ReadStatus ToStatus(Response response)
    {
        if (!response.HasErrCode)
        {
            return default;
        }

        var code = response.HasReason ? (DoozerErrorCode)response.Reason
            : ServerError.IsAccessDenied(response) ? DoozerErrorCode.AccessDenied
            : (DoozerErrorCode)response.ErrCode;

        // For these codes the node sends a generic sentence, and the caller, which knows the path, writes a better one.
        var isAboutPath = code is DoozerErrorCode.IsDirectory or DoozerErrorCode.NotDirectory or DoozerErrorCode.NoEntry;
        return new(code, isAboutPath || !response.HasErrDetail ? null : response.ErrDetail, default, 0);
    }

    public static ByteString ToBytes(Guid id) => ByteString.CopyFrom(id.ToByteArray());

    public static DoozerEntry ToEntry(FileState file) => new(file.Path, file.Value.Memory, new(file.Rev))
    {
        TimeMs = file.TimeMs,
        Author = file.HasAuthor ? file.Author : null,
        Lease = file.Lease,
    };

    public static DoozerEvent[] ToEvents(FollowAnswer answer) => [.. answer.Changes.Select(change => new DoozerEvent(
        (DoozerEventKind)change.Kind,
        change.File.Path,
        change.File.Value.Memory,
        new(change.File.Rev),
        change.Previous is null ? null : ToEntry(change.Previous))
    {
        TimeMs = change.File.TimeMs,
        Author = change.File.HasAuthor ? change.File.Author : null,
        Lease = change.File.Lease,
    })];

    public static RefusedGlob[] ToRefused(WatchAnswer answer) =>
        [.. answer.Refused.Select(refused => new RefusedGlob(refused.Glob, (DoozerErrorCode)refused.Reason, refused.Detail))];

    private static void Add(RepeatedField<TransactionWrite> call, DoozerWrite[] writes)
    {
        foreach (var write in writes)
        {
            call.Add(new TransactionWrite
            {
                Kind = write.Kind == WriteKind.Nop ? Nop : (int)write.Kind,
                Path = write.Path,
                Value = UnsafeByteOperations.UnsafeWrap(write.Value),
                Lease = write.Lease.Value,
            });
        }
    }
}
