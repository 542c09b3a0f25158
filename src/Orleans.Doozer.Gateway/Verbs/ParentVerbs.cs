using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Answers STAT, GETDIR and READ for a directory that only leads to the files of an access token.</summary>
internal static class ParentVerbs
{
    private const int NamesPerPage = 1000;

    public static async Task<Response> StatAsync(ClientRequest request, string path)
    {
        var stat = (await OpenAsync(request, ReadScope.OfNames(path))).Stat(path);
        return new() { Len = stat.Length, Rev = stat.Revision.Value };
    }

    public static async Task<Response> GetDirAsync(ClientRequest request, string path)
    {
        if ((await OpenAsync(request, new(path))).List(path) is not { } names)
        {
            return ErrorResponses.Of(DoozerErrorCode.NoEntry);
        }

        return names.ElementAtOrDefault(request.Message.Offset) is { } name
            ? new() { Path = name }
            : ErrorResponses.Of(DoozerErrorCode.Range);
    }

    /// <summary>Returns the metadata or a page of names.</summary>
    public static async Task<(ReadStatus Status, ReadAnswer Answer)> ReadAsync(Session session, PathRequest request, bool isStat)
    {
        var status = (await session.Reads.StatAsync(request, session.Aborted)).Status;
        if (status.Error != DoozerErrorCode.None)
        {
            return (status, new());
        }

        var view = await session.Node.ReadWithinAsync(
            ReadScope.OfNames(request.Path), DoozerRead.At(status.Revision), session.Aborted);
        await Task.Yield();
        var tree = new PermittedTree(session.Principal, view);
        if (isStat)
        {
            var stat = tree.Stat(request.Path);
            return (status, new() { Rev = stat.Revision.Value, Len = stat.Length });
        }

        var names = tree.List(request.Path);
        var limit = request.Limit <= 0 ? NamesPerPage : Math.Min(request.Limit, NamesPerPage);
        if (request.Before is { } before)
        {
            var earlier = (names ?? []).Where(name => string.CompareOrdinal(name, before) < 0);
            return (status, new() { Names = { earlier.Reverse().Take(limit) } });
        }

        if (names is null)
        {
            return (status with { Error = DoozerErrorCode.NoEntry }, new());
        }

        var later = names.FindAll(name => string.CompareOrdinal(name, request.After) > 0);
        return (status, new() { Names = { later.Take(limit) }, More = later.Count > limit });
    }

    private static async Task<PermittedTree> OpenAsync(ClientRequest request, ReadScope scope)
    {
        var view = await request.ReadAsync(scope);

        // The search may be slow, and the caller is the reading loop, which must continue with other requests.
        await Task.Yield();
        return new(request.Session.Principal, view);
    }
}
