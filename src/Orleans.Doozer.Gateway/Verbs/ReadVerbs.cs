using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>GET, STAT, GETDIR and WALK; and SNAPSHOT. The order of the checks is Doozer's: clients can see it.</summary>
internal static class ReadVerbs
{
    /// <summary>A file's content and revision. What is missing, or no path at all, is an empty value at revision 0, not an error.</summary>
    public static async Task<Response> GetAsync(ClientRequest request)
    {
        if (request.Path is not { } path)
        {
            return Refusals.MissingArgument();
        }

        if (request.Session.Principal.AuthorizeRead(path)?.ToResponse() is { } refusal)
        {
            return refusal;
        }

        var content = (await request.ReadAsync()).Get(path);
        return content.Revision == Revision.Directory
            ? Refusals.Of(DoozerErrorCode.IsDirectory)
            : new() { Rev = content.Revision.Value, Value = UnsafeByteOperations.UnsafeWrap(content.Value) };
    }

    /// <summary>What is at a path. No path is a path where nothing is.</summary>
    public static async Task<Response> StatAsync(ClientRequest request)
    {
        var path = request.Path ?? "";
        if (request.Session.Principal.AuthorizeRead(path)?.ToResponse() is { } refusal)
        {
            return refusal;
        }

        var stat = (await request.ReadAsync()).Stat(path);
        return new Response { Len = stat.Length, Rev = stat.Revision.Value }.With(stat.Time, stat.Author);
    }

    /// <summary>The n-th name in a directory.</summary>
    public static async Task<Response> GetDirAsync(ClientRequest request)
    {
        if (request.Path is not { } path || !request.Message.HasOffset)
        {
            return Refusals.MissingArgument();
        }

        if (request.Session.Principal.AuthorizeList(path)?.ToResponse() is { } refusal)
        {
            return refusal;
        }

        var view = await request.ReadAsync();
        var revision = view.Stat(path).Revision;
        if (revision == Revision.Missing)
        {
            return Refusals.Of(DoozerErrorCode.NoEntry);
        }

        if (revision != Revision.Directory)
        {
            return Refusals.Of(DoozerErrorCode.NotDirectory);
        }

        return request.Message.Offset >= 0 && view.TryGetName(path, request.Message.Offset, out var name)
            ? new() { Path = name }
            : Refusals.Of(DoozerErrorCode.Range);
    }

    /// <summary>The n-th file that matches a glob.</summary>
    public static async Task<Response> WalkAsync(ClientRequest request)
    {
        if (!TryReadGlob(request, out var glob, out var refusal))
        {
            return refusal;
        }

        var view = await request.ReadAsync();
        if (await request.Session.WalkAsync(view, glob, request.Message.Offset) is not { } file)
        {
            return Refusals.Of(DoozerErrorCode.Range);
        }

        return new()
        {
            Path = file.Path,
            Value = UnsafeByteOperations.UnsafeWrap(file.Value),
            Rev = file.Revision.Value,
            Flags = DoozerFlag.Set,
        };
    }

    /// <summary>The n-th chunk of a snapshot of the files that match a glob.</summary>
    public static async Task<Response> SnapshotAsync(ClientRequest request)
    {
        if (!TryReadGlob(request, out var glob, out var refusal))
        {
            return refusal;
        }

        var (chunk, revision) = await request.Session.Snapshot.ReadAsync(request, glob, request.Session.Aborted);
        return chunk is null
            ? Refusals.Of(DoozerErrorCode.Range)
            : new() { Rev = revision.Value, Value = UnsafeByteOperations.UnsafeWrap(chunk) };
    }

    /// <summary>What a request about the n-th of something that matches a glob needs.</summary>
    private static bool TryReadGlob(ClientRequest request, [NotNullWhen(true)] out Glob? glob, [NotNullWhen(false)] out Response? refusal) =>
        GlobArgument.TryRead(request, request.Message.HasOffset, out glob, out refusal, isPast: request.Message.Offset < 0);
}
