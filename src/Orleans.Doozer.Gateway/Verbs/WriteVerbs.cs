using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>SET, DEL and NOP. Once begun they are carried out whether or not the client is still there: it may send one and hang up,
/// as it could with Doozer. The store gives each a deadline.</summary>
internal static class WriteVerbs
{
    /// <summary>Writes a file; answers with the revision.</summary>
    public static async Task<Response> SetAsync(ClientRequest request)
    {
        if (CheckFile(request) is { } refusal)
        {
            return refusal;
        }

        var value = request.Message.Value;
        var limit = request.Session.Options.MaxValueBytes;
        if (value.Length > limit)
        {
            return Refusals.LimitExceeded($"the value has {value.Length} bytes; at most {limit} are allowed");
        }

        var write = new TransactionWrite { Kind = (int)WriteKind.Set, Path = request.Path, Value = request.Message.Value };
        if (await LeaseOwners.ClaimAsync(request.Session, [write]) is { } foreign)
        {
            return foreign;
        }

        var reply = await WriteAsync(request, WriteKind.Set, request.Path!, write.Value.Memory);
        return reply.Error == DoozerErrorCode.None ? new() { Rev = reply.Revision.Value } : Refusals.Of(reply.Error, reply.Detail);
    }

    /// <summary>Deletes a file; answers with nothing.</summary>
    public static async Task<Response> DeleteAsync(ClientRequest request)
    {
        if (CheckFile(request) is { } refusal)
        {
            return refusal;
        }

        if (await LeaseOwners.ClaimAsync(request.Session, [new() { Kind = (int)WriteKind.Delete, Path = request.Path }]) is { } foreign)
        {
            return foreign;
        }

        var reply = await WriteAsync(request, WriteKind.Delete, request.Path!, default);
        return reply.Error == DoozerErrorCode.None ? new() : Refusals.Of(reply.Error, reply.Detail);
    }

    /// <summary>Takes a revision; answers with nothing.</summary>
    public static async Task<Response> NopAsync(ClientRequest request)
    {
        if (CheckRights(request) is { } refusal)
        {
            return refusal;
        }

        var reply = await WriteAsync(request, WriteKind.Nop, DoozerPath.Root, default);
        return reply.Error == DoozerErrorCode.None ? new() : Refusals.Of(reply.Error, reply.Detail);
    }

    /// <summary>Whether the client may write at all, and the node can; null when both hold.</summary>
    public static Response? CheckRights(ClientRequest request) =>
        request.Session.Rights.RefuseAnyWrite(request.Path) ?? (request.Session.HasJoined ? null : Refusals.Of(DoozerErrorCode.ReadOnly));

    private static Response? CheckFile(ClientRequest request)
    {
        if (CheckRights(request) is { } refusal)
        {
            return refusal;
        }

        if (request.Path is null || !request.Message.HasRev)
        {
            return Refusals.MissingArgument();
        }

        return DoozerPath.IsValid(request.Path) ? request.Session.Rights.RefuseWrite(request.Path) : Refusals.Of(DoozerErrorCode.BadPath);
    }

    private static Task<WriteReply> WriteAsync(
        ClientRequest request, WriteKind kind, string path, ReadOnlyMemory<byte> value)
    {
        var node = request.Session.Node;
        return node.WriteAsync(
            new(node.NewRequestId(), kind, path, value, new(request.Message.Rev)) { By = request.Session.Who, Author = request.Author }, CancellationToken.None);
    }
}
