using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer.SystemTests;

/// <summary>The outcome of a request, which may be unknown.</summary>
internal enum Outcome
{
    Ok,
    Refused,
    Unknown,

    /// <summary>The request was never executed, because the connection failed or a limit rejected it.</summary>
    Unsent,
}

/// <summary>Reads and writes through one node, and classifies the outcome of each write.</summary>
internal sealed class NodeClient(ServerAddress address, TimeSpan? timeout = null) : NodeConnection(address, timeout)
{
    /// <summary>Determines whether a limit rejected a request. The original verbs report that only as text.</summary>
    public static bool IsOverLimit(Response response) =>
        response.ErrDetail.StartsWith("limit exceeded", StringComparison.Ordinal);

    /// <summary>Creates a file.</summary>
    public async Task<(Outcome Outcome, long Revision)> CreateAsync(string path, string value)
    {
        var request = new Request { Verb = DoozerVerb.Set, Path = path, Value = ByteString.CopyFromUtf8(value), Rev = 0 };
        return await WriteAsync(request);
    }

    /// <summary>Writes a file unless it changed after a revision. Revision 0 requires that the file does not exist.</summary>
    public async Task<Outcome> CompareAndSetAsync(string path, string value, long revision)
    {
        var request = new Request { Verb = DoozerVerb.Set, Path = path, Value = ByteString.CopyFromUtf8(value), Rev = revision };
        return (await WriteAsync(request)).Outcome;
    }

    public async Task<Outcome> DeleteAsync(string path) =>
        (await WriteAsync(new Request { Verb = DoozerVerb.Delete, Path = path, Rev = -1 })).Outcome;

    public async Task<(Outcome Outcome, long Revision)> SetAsync(string path, string value)
    {
        var request = new Request { Verb = DoozerVerb.Set, Path = path, Value = ByteString.CopyFromUtf8(value), Rev = -1 };
        return await WriteAsync(request) is { Outcome: not Outcome.Refused } result ? result : (Outcome.Unknown, 0);
    }

    /// <summary>
    /// Reads linearizably, or from the node's own state at a revision. Returns null if the node did not respond.
    /// </summary>
    public async Task<(string Value, long Revision)?> GetAsync(string path, long? revision = null)
    {
        var request = new Request { Verb = DoozerVerb.Get, Path = path };
        if (revision is { } at)
        {
            request.Rev = at;
        }

        return await CallAsync(request) is { HasErrCode: false } response ? (response.Value.ToStringUtf8(), response.Rev) : null;
    }

    private async Task<(Outcome Outcome, long Revision)> WriteAsync(Request request)
    {
        var response = await CallAsync(request);
        return response is null ? (HasConnected ? Outcome.Unknown : Outcome.Unsent, 0)
            : !response.HasErrCode ? (Outcome.Ok, response.Rev)
            : response.ErrCode == ServerError.RevisionMismatch ? (Outcome.Refused, 0)
            : (IsOverLimit(response) ? Outcome.Unsent : Outcome.Unknown, 0);
    }
}
