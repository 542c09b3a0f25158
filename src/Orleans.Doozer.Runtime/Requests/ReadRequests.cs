using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Directories;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// Handles client reads outside the grain. In a grain, each of a read's several awaits would resume through the grain's queue.
/// Here a read resumes on the thread that completed its quorum round, and returns to the grain only once.
/// </summary>
internal sealed class ReadRequests(IStoreNode node, TimeProvider time)
{
    private const int NamesPerPage = 4096;
    private const int EntriesPerPage = 1000;
    private const int MaxListWaitMs = 1000;
    private const int BytesPerPage = 1 << 20;
    private static readonly TimeSpan RevisionTimeout = TimeSpan.FromSeconds(5);

    public async Task<GetReply> GetAsync(PathRequest request, CancellationToken cancellationToken)
    {
        var (status, view) = await ReadAsync(request.Read, new(request.Path), cancellationToken).ConfigureAwait(false);
        if (view?.Get(request.Path) is not { } file)
        {
            return new GetReply(status, null);
        }

        return file.Revision == Revision.Directory
            ? new GetReply(status with { Error = DoozerErrorCode.IsDirectory }, null)
            : new GetReply(status, view.GetEntry(request.Path));
    }

    public async Task<StatReply> StatAsync(PathRequest request, CancellationToken cancellationToken)
    {
        var (status, view) = await ReadAsync(request.Read, ReadScope.OfNames(request.Path), cancellationToken)
            .ConfigureAwait(false);
        return new StatReply(status, view?.Stat(request.Path) ?? default);
    }

    public Task<ListReply> ListAsync(PathRequest request, CancellationToken cancellationToken) =>
        ListAsync(owner: default, request, cancellationToken);

    /// <summary>Lists a directory. If the request waits, its watch is charged to the owner.</summary>
    public async Task<ListReply> ListAsync(WatchOwner owner, PathRequest request, CancellationToken cancellationToken)
    {
        var (status, view) = await ReadAsync(request.Read, ReadScope.OfNames(request.Path), cancellationToken)
            .ConfigureAwait(false);
        if (view is null)
        {
            return new ListReply(status, [], false);
        }

        var limit = request.Limit <= 0 ? NamesPerPage : Math.Min(request.Limit, NamesPerPage);
        if (request.Before is { } name)
        {
            var before = new ListReply(status, [.. view.ListBefore(request.Path, name, limit)], false)
            {
                // The name is not validated, so it is compared instead of being used in a path.
                BeforeExists = view.ListBefore(request.Path, name + '\0', 1) is [var last] && last == name,
            };
            return request.WaitMs > 0 && request.Read.Consistency == ReadConsistency.AtLeast
                ? await WaitForFewerAsync(owner, request with { Limit = limit }, before, cancellationToken).ConfigureAwait(false)
                : before;
        }

        var page = view.List(request.Path, request.After, limit);
        var error = page.Kind == Revision.Directory ? DoozerErrorCode.None
            : page.Kind == Revision.Missing ? DoozerErrorCode.NoEntry : DoozerErrorCode.NotDirectory;
        return new ListReply(status with { Error = error }, [.. page.Names], page.More);
    }

    public async Task<WalkReply> WalkAsync(WalkRequest request, CancellationToken cancellationToken)
    {
        if (!Glob.TryParse(request.Glob, out var glob))
        {
            var invalid = new ReadStatus(DoozerErrorCode.BadPath, $"invalid glob pattern: {request.Glob}", default, 0);
            return new WalkReply(invalid, [], false);
        }

        var scope = ReadScope.Of(glob) with { After = request.After, OmitsErased = true };
        var (status, view) = await ReadWithinAsync(scope, request.Read, cancellationToken).ConfigureAwait(false);
        if (view is null)
        {
            return new WalkReply(status, [], false);
        }

        var limit = request.Limit <= 0 ? EntriesPerPage : Math.Min(request.Limit, EntriesPerPage);
        var entries = new List<DoozerEntry>();
        long bytes = 0;
        using var work = new SlowWorkLimiter(time);
        foreach (var step in view.WalkSteps(glob, request.After))
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken).ConfigureAwait(false);
            }

            if (step is not { } entry)
            {
                continue;
            }

            if (entries.Count >= limit || bytes > BytesPerPage)
            {
                return new WalkReply(status, [.. entries], true);
            }

            entries.Add(entry);
            bytes += entry.Value.Length;
        }

        return new WalkReply(status, [.. entries], false);
    }

    public async Task<ReadStatus> PositionAsync(DoozerRead read, CancellationToken cancellationToken) =>
        (await ReadAsync(read, ReadScope.OfNames(DoozerPath.Root), cancellationToken).ConfigureAwait(false)).Status with
        {
            Cluster = node.Status.ClusterId,
        };

    /// <summary>Finds a revision at which the matching files were as they were at a time.</summary>
    public async Task<ReadStatus> FindRevisionAsync(Glob glob, long timeMs, CancellationToken cancellationToken)
    {
        try
        {
            var view = await node.ReadAsync(DoozerRead.Linearizable, cancellationToken).ConfigureAwait(false);
            var revision = await ChangeLog.FindRevisionAsync(node, view, glob, timeMs, cancellationToken).ConfigureAwait(false);
            return new(DoozerErrorCode.None, null, revision, view.Position.Value);
        }
        catch (DoozerException exception)
        {
            return new(exception.Code, exception.Message, default, 0);
        }
    }

    /// <summary>Repeats a full list of preceding names after each change to them, until it is shorter or the wait ends.</summary>
    private async Task<ListReply> WaitForFewerAsync(
        WatchOwner owner, PathRequest request, ListReply list, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var wait = TimeSpan.FromMilliseconds(Math.Min(request.WaitMs, MaxListWaitMs));
        while (list.Names.Length == request.Limit && wait - time.GetElapsedTime(started) is { Ticks: > 0 } remaining)
        {
            var glob = DoozerPath.Combine(request.Path, request.Limit == 1 ? list.Names[0] : "*");
            var watch = new WatchRequest(glob, list.Status.Revision.Next, remaining, 1);
            var changed = await node.WatchAsync(owner, watch, cancellationToken).ConfigureAwait(false);
            list = await ListAsync(request with { Read = DoozerRead.Local }, cancellationToken).ConfigureAwait(false);
            if (changed.Events.Length == 0)
            {
                // The wait is over, or the node has rejected the watch. The client continues with its own.
                break;
            }
        }

        return list;
    }

    private Task<(ReadStatus Status, StoreView? View)> ReadAsync(
        DoozerRead read, ReadScope scope, CancellationToken cancellationToken) =>
        DoozerPath.Describe(scope.Path) is { } problem
            ? Task.FromResult<(ReadStatus, StoreView?)>((new(DoozerErrorCode.BadPath, problem, default, 0), null))
            : ReadWithinAsync(scope, read, cancellationToken);

    private async Task<(ReadStatus Status, StoreView? View)> ReadWithinAsync(
        ReadScope scope, DoozerRead read, CancellationToken cancellationToken)
    {
        try
        {
            // The store has its own deadline for the other consistency levels, and a token would cost each read a registration.
            var view = read.Consistency is ReadConsistency.At or ReadConsistency.AtLeast
                ? await ReadRevisionAsync(scope, read, cancellationToken).ConfigureAwait(false)
                : await node.ReadAsync(read, CancellationToken.None).ConfigureAwait(false);
            return (new ReadStatus(DoozerErrorCode.None, null, view.Revision, view.Position.Value), view);
        }
        catch (DoozerException exception)
        {
            return (new ReadStatus(exception.Code, exception.Message, default, 0), null);
        }
    }

    /// <summary>
    /// Reads a revision, and waits while this node is behind. A revision that the whole cluster has not reached came from a
    /// different store and may never be reached, so the read fails.
    /// </summary>
    private async Task<StoreView> ReadRevisionAsync(
        ReadScope scope, DoozerRead read, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(RevisionTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await node.ReadWithinAsync(scope, read, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            var newest = await node.ReadAsync(DoozerRead.Linearizable, cancellationToken).ConfigureAwait(false);
            return newest.Revision >= read.Revision
                ? await node.ReadWithinAsync(scope, read, cancellationToken).ConfigureAwait(false)
                : throw new DoozerTooLateException(
                    $"this store has no revision {read.Revision}: its latest is {newest.Revision}. "
                    + "If the revision came from an earlier reply, the cluster has been bootstrapped again since then. "
                    + "Read the current state and continue from its revision");
        }
    }
}
