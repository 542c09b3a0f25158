using Google.Protobuf;
using Google.Protobuf.Collections;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles TXN and LEASE, which are extensions of the original Doozer protocol.</summary>
internal static class TransactionVerbs
{
    private const int ClientBytes = 16;

    /// <summary>The wire value of a write that only consumes a revision. It is not 0, which means an unset kind.</summary>
    private const int Nop = (int)WriteKind.Append + 1;

    /// <summary>The wire value of the original Doozer's condition, under which a write can recreate a deleted file.</summary>
    private const int NotNewer = (int)CompareKind.Lease + 1;

    /// <summary>Commits a transaction. A failed condition is a normal result, not an error.</summary>
    public static async Task<Response> CommitAsync(ClientRequest request)
    {
        var session = request.Session;
        if (WriteVerbs.CheckCanWrite(request) is { } denied)
        {
            // The denial of a read-only token names the file that it may not write.
            return session.Principal is { Token: not null, CanWrite: false } reader
                && CallBody.TryRead(request, TransactionCall.Parser, out var refused, out _)
                    ? reader.Authorize(ToTransaction(refused), refused.Reads)?.ToResponse() ?? denied
                    : denied;
        }

        if (!CallBody.TryRead(request, TransactionCall.Parser, out var call, out var refusal))
        {
            return refusal;
        }

        if (Validate(call, session.Options.MaxValueBytes) is { } problem)
        {
            return problem;
        }

        var id = call.Id is { } given
            ? new RequestId(new Guid(given.Client.Span), given.Sequence, given.Since)
            : session.Node.NewRequestId();
        var write = new WriteRequest(id, ToTransaction(call), [.. call.Reads], session.AuditIdentity) { Author = request.Author };
        var unboundByThen = UnboundFiles.Find(write.Transaction.Then, session.Node.Current);
        var unboundByElse = UnboundFiles.Find(write.Transaction.Else, session.Node.Current);
        return await WriteVerbs.SubmitAsync(request, write, reply => reply.Error switch
        {
            DoozerErrorCode.None => ToResponse(request, reply, call.Reads.Count, unboundByThen),
            DoozerErrorCode.RevisionMismatch => ToResponse(request, reply, call.Reads.Count, unboundByElse),
            _ => ToError(reply),
        });
    }

    /// <summary>Renews leases, which requires write permission, or only queries their remaining time.</summary>
    public static async Task<Response> LeaseAsync(ClientRequest request)
    {
        if (!CallBody.TryRead(request, LeaseCall.Parser, out var call, out var refusal))
        {
            return refusal;
        }

        if (call.Prolong && request.Session.Principal.AuthorizeAnyWrite()?.ToResponse() is { } readOnly)
        {
            return readOnly;
        }

        if (!request.Session.HasJoined)
        {
            return ErrorResponses.Of(DoozerErrorCode.ReadOnly);
        }

        var reply = await request.Session.Node.RequestLeasesAsync(
            request.Session.Principal.Token, new LeaseRequest([.. call.Leases.Select(id => new LeaseId(id))], call.Prolong));
        return reply.Status.Error == DoozerErrorCode.None
            ? new() { Value = new LeaseAnswer { RemainingMs = { reply.RemainingMs } }.ToByteString() }
            : DetailedError(reply.Status.Error, reply.Status.Detail);
    }

    private static Response? Validate(TransactionCall call, int maxValueBytes)
    {
        // Kind 0 means that the client did not set the field, so it is rejected.
        if (call.Compares.Any(compare => compare.Kind is <= 0 or > NotNewer)
            || call.Then.Concat(call.Otherwise).Any(write => write.Kind is <= 0 or > (int)WriteKind.Add))
        {
            return ErrorResponses.Other(
                "the transaction has a kind of condition or write that this node's version does not support; "
                + "nothing was changed");
        }

        if (call.Id is { } id && id.Client.Length != ClientBytes)
        {
            return ErrorResponses.Other(
                $"the client part of the request ID has {id.Client.Length} bytes; it must have {ClientBytes}; "
                + "nothing was changed");
        }

        var bytes = call.Then.Concat(call.Otherwise).Sum(write => (long)write.Value.Length);
        return ValueLimit.Describe(bytes, call.Then.Count + call.Otherwise.Count, maxValueBytes) is { } excess
            ? ErrorResponses.LimitExceeded(excess)
            : null;
    }

    private static DoozerTransaction ToTransaction(TransactionCall call) =>
        new([.. call.Compares.Select(ToCompare)], ToWrites(call.Then), ToWrites(call.Otherwise));

    private static DoozerCompare ToCompare(TransactionCompare compare)
    {
        var kind = compare.Kind == NotNewer ? CompareKind.NotNewer : (CompareKind)compare.Kind;
        return new(compare.Path, kind, new(compare.Revision), compare.Value.Memory, new(compare.Lease));
    }

    private static DoozerWrite[] ToWrites(RepeatedField<TransactionWrite> writes) =>
        [.. writes.Select(write => write.Kind == Nop
            ? new DoozerWrite(WriteKind.Nop, DoozerPath.Root)
            : new DoozerWrite((WriteKind)write.Kind, write.Path, write.Value.Memory, new(write.Lease)))];

    /// <summary>Builds the response. The values that were read are included up to a total of one maximum-size value, because 128
    /// large values would exceed what a client accepts.</summary>
    private static Response ToResponse(ClientRequest request, WriteReply reply, int reads, List<string>? unbound)
    {
        var answer = new TransactionAnswer
        {
            Succeeded = reply.Error == DoozerErrorCode.None,
            Revision = reply.Revision.Value,
            Position = reply.Position,
            AtLeader = reply.AtLeader,
        };
        if (reads > 0 && reply.Found is null)
        {
            return DetailedError(
                DoozerErrorCode.TooLate,
                $"the transaction was committed at revision {reply.Revision}, "
                + "but the values to read are no longer in the history");
        }

        if (reply.Time is { } time)
        {
            answer.TimeMs = time.ToUnixTimeMilliseconds();
        }

        unbound?.ForEach(answer.Unbound.Add);
        long valueBytes = request.Session.Options.MaxValueBytes;
        foreach (var found in reply.Found ?? [])
        {
            var read = new TransactionFound { Rev = found.Stat.Revision.Value, Len = found.Stat.Length }.With(found.Stat);
            valueBytes -= found.Value.Length;
            if (valueBytes >= 0)
            {
                read.Value = UnsafeByteOperations.UnsafeWrap(found.Value);
            }

            answer.Found.Add(read);
        }

        return request.Answer(reply.Revision.Value, answer);
    }

    private static Response ToError(WriteReply reply)
    {
        var error = DetailedError(reply.Error, reply.Detail).WithFull(reply.IsFull);
        if (reply.RetryAfterMs > 0)
        {
            error.RetryAfterMs = reply.RetryAfterMs;
        }

        return error;
    }

    /// <summary>Creates an error that always has detail text. The original Doozer clients never send these verbs.</summary>
    private static Response DetailedError(DoozerErrorCode code, string? detail)
    {
        detail ??= DoozerException.From(code, null).Message;
        var refusal = ErrorResponses.Of(code, detail);
        refusal.ErrDetail = refusal.HasErrDetail ? refusal.ErrDetail : detail;
        return refusal;
    }
}
