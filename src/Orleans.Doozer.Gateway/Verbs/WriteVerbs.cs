using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles SET, DEL and NOP. As with the original Doozer, a client may send a write and disconnect, so a write that has
/// started is never canceled. The store gives each write a deadline.</summary>
internal static class WriteVerbs
{
    /// <summary>Writes a file and responds with the revision.</summary>
    public static Task<Response> SetAsync(ClientRequest request) => (CheckFile(request) ?? CheckSize(request)) is { } refusal
        ? Task.FromResult(refusal)
        : SubmitAsync(request, CreateWrite(request, WriteKind.Set, request.Path!, request.Message.Value.Memory), WithRevision);

    /// <summary>Deletes a file. The response is empty.</summary>
    public static Task<Response> DeleteAsync(ClientRequest request) => CheckFile(request) is { } refusal
        ? Task.FromResult(refusal)
        : SubmitAsync(request, CreateWrite(request, WriteKind.Delete, request.Path!, default), Empty);

    /// <summary>Consumes a revision. The response is empty.</summary>
    public static Task<Response> NopAsync(ClientRequest request) => CheckCanWrite(request) is { } refusal
        ? Task.FromResult(refusal)
        : SubmitAsync(request, CreateWrite(request, WriteKind.Nop, DoozerPath.Root, default), Empty);

    /// <summary>Authorizes a write and submits it to the store. Every write of the gateway goes through this method.</summary>
    public static async Task<Response> SubmitAsync(ClientRequest request, WriteRequest write, Func<WriteReply, Response> respond)
    {
        var session = request.Session;
        var (authorized, denial) = await session.Principal.AuthorizeAsync(write, session.Node, session.Aborted);
        return denial?.ToResponse() ?? respond(await session.Principal.SubmitAsync(authorized, session.Node));
    }

    /// <summary>Checks that the client has any write permission and that the node has joined. Returns null if so.</summary>
    public static Response? CheckCanWrite(ClientRequest request) =>
        request.Session.Principal.AuthorizeAnyWrite(request.Path)?.ToResponse()
            ?? (request.Session.HasJoined ? null : ErrorResponses.Of(DoozerErrorCode.ReadOnly));

    private static Response? CheckFile(ClientRequest request)
    {
        if (CheckCanWrite(request) is { } refusal)
        {
            return refusal;
        }

        if (request.Path is null || !request.Message.HasRev)
        {
            return ErrorResponses.MissingArgument();
        }

        return DoozerPath.IsValid(request.Path)
            ? request.Session.Principal.AuthorizeWrite(request.Path)?.ToResponse()
            : ErrorResponses.Of(DoozerErrorCode.BadPath);
    }

    private static Response? CheckSize(ClientRequest request) =>
        ValueLimit.Describe(request.Message.Value.Length, 1, request.Session.Options.MaxValueBytes) is { } excess
            ? ErrorResponses.LimitExceeded(excess)
            : null;

    private static WriteRequest CreateWrite(ClientRequest request, WriteKind kind, string path, ReadOnlyMemory<byte> value) =>
        new(request.Session.Node.NewRequestId(), kind, path, value, new(request.Message.Rev))
        {
            By = request.Session.AuditIdentity,
            Author = request.Author,
        };

    private static Response WithRevision(WriteReply reply) =>
        reply.Error == DoozerErrorCode.None ? new() { Rev = reply.Revision.Value } : ErrorResponses.Of(reply.Error, reply.Detail);

    private static Response Empty(WriteReply reply) =>
        reply.Error == DoozerErrorCode.None ? new() : ErrorResponses.Of(reply.Error, reply.Detail);
}
