using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles GET, STAT, GETDIR, WALK and SNAPSHOT. Checks run in the original Doozer's order, which clients see.</summary>
internal static class ReadVerbs
{
    /// <summary>Returns a file's value and revision. A missing file or an invalid path reads as empty at revision 0.</summary>
    public static async Task<Response> GetAsync(ClientRequest request)
    {
        if (request.Path is not { } path)
        {
            return ErrorResponses.MissingArgument();
        }

        if (request.Session.Principal.AuthorizeRead(path)?.ToResponse() is { } refusal)
        {
            return refusal;
        }

        var view = await request.ReadAsync(new(path));
        var content = view.Get(path);
        return content.Revision == Revision.Directory
            ? ErrorResponses.Of(DoozerErrorCode.IsDirectory)
            : new Response { Rev = content.Revision.Value, Value = UnsafeByteOperations.UnsafeWrap(content.Value) }
                .WithLease(view.LeaseOf(path).Value);
    }

    /// <summary>Returns the metadata of a path. A request without a path is treated as one for a missing file.</summary>
    public static async Task<Response> StatAsync(ClientRequest request)
    {
        var path = request.Path ?? "";
        if (request.Session.Principal.AuthorizeRead(path)?.ToResponse() is { } refusal)
        {
            return request.Session.Principal.MayReadBelow(path) ? await ParentVerbs.StatAsync(request, path) : refusal;
        }

        var stat = (await request.ReadAsync(ReadScope.OfNames(path))).Stat(path);
        return new Response { Len = stat.Length, Rev = stat.Revision.Value }.With(stat);
    }

    /// <summary>Returns the name at an offset in a directory.</summary>
    public static async Task<Response> GetDirAsync(ClientRequest request)
    {
        if (request.Path is not { } path || !request.Message.HasOffset)
        {
            return ErrorResponses.MissingArgument();
        }

        if (request.Session.Principal.AuthorizeList(path)?.ToResponse() is { } refusal)
        {
            return request.Session.Principal.MayReadBelow(path) ? await ParentVerbs.GetDirAsync(request, path) : refusal;
        }

        var view = await request.ReadAsync(new(path) { NeedsValues = false });
        var revision = view.Stat(path).Revision;
        if (revision == Revision.Missing)
        {
            return ErrorResponses.Of(DoozerErrorCode.NoEntry);
        }

        if (revision != Revision.Directory)
        {
            return ErrorResponses.Of(DoozerErrorCode.NotDirectory);
        }

        return request.Message.Offset >= 0 && view.TryGetName(path, request.Message.Offset, out var name)
            ? new() { Path = name }
            : ErrorResponses.Of(DoozerErrorCode.Range);
    }

    /// <summary>Returns the file at an offset among those that match a glob.</summary>
    public static async Task<Response> WalkAsync(ClientRequest request)
    {
        if (!TryReadGlob(request, out var glob, out var refusal))
        {
            return refusal;
        }

        var view = await request.ReadAsync(ReadScope.Of(glob));
        if (await request.Session.WalkAsync(view, glob, request.Message.Offset) is not { } file)
        {
            return ErrorResponses.Of(DoozerErrorCode.Range);
        }

        return new()
        {
            Path = file.Path,
            Value = UnsafeByteOperations.UnsafeWrap(file.Value),
            Rev = file.Revision.Value,
            Flags = DoozerFlag.Set,
        };
    }

    /// <summary>Returns the chunk at an offset in a snapshot of the files that match a glob.</summary>
    public static async Task<Response> SnapshotAsync(ClientRequest request)
    {
        if (!TryReadGlob(request, out var glob, out var refusal))
        {
            return refusal;
        }

        var (chunk, revision) = await request.Session.Snapshot.ReadAsync(request, glob, request.Session.Aborted);
        if (request.Message is { WholeTransactions: true, Offset: 0 }
            && TransactionSplits.FindBeforePartialCopy(request.Session.Node.History, glob, revision) is { } before)
        {
            return ErrorResponses.Other(
                $"revision {revision} is inside a transaction, so the copy would have only a part of that; "
                + $"use revision {before}, which precedes all of it");
        }

        return chunk is null
            ? ErrorResponses.Of(DoozerErrorCode.Range)
            : new() { Rev = revision.Value, Value = UnsafeByteOperations.UnsafeWrap(chunk) };
    }

    /// <summary>Validates a request that needs a glob and an offset.</summary>
    private static bool TryReadGlob(
        ClientRequest request, [NotNullWhen(true)] out Glob? glob, [NotNullWhen(false)] out Response? refusal) =>
        GlobArgument.TryRead(request, request.Message.HasOffset, out glob, out refusal, isOutOfRange: request.Message.Offset < 0);
}
