using System.Text.Json.Nodes;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Fills the stores to one kind of limit, and recovers by deleting and by a rolling restart with more room.</summary>
/// <param name="resource">The scarce resource: size, memory or disk.</param>
internal sealed class Capacity(string resource) : Workload
{
    private const int WarningPercent = 80;

    private List<StoreAccess> _stores = [];
    private IDoozerLock[] _locks = [];
    private Volumes _volumes = null!;

    public static bool IsWarning(string text) => text.Contains("is nearly full", StringComparison.Ordinal);

    /// <summary>Returns the steps. Small states come last, because their tombstones stay for an hour.</summary>
    public IEnumerable<Fault> ListSteps(DrillRun run)
    {
        if (resource == "disk")
        {
            yield return new("leave the followers no room for a snapshot", _ => CrowdOutSnapshotsAsync());
        }

        foreach (var kind in run.Shuffle([GrowingData.Files, GrowingData.LargeStates]).Append(GrowingData.SmallStates))
        {
            yield return new($"fill and empty: {kind}, limit: {resource}, stores: {_stores.Count}", _ => FillAndEmptyAsync(kind));
        }

        yield return new("fill again, and add room", async _ =>
        {
            var files = CreateData(GrowingData.Files);
            await FillAsync(files, 64 << 20);
            await _volumes.EnlargeAsync();
            await RequireGrowthAsync(files, 2 << 20, "after the rolling restart");
        });
    }

    public override async Task StartAsync()
    {
        _volumes = new(Cluster, resource);
        await _volumes.StartAsync(Run);
        string[] names = [NodePlan.DefaultStore, .. Cluster.Storage[0].Plan.OtherStores];
        _stores = [.. names.Zip(
            await ExternalStorage.StartAsync(Run, names),
            (name, storage) => new StoreAccess(name, Run.Own(Cluster.ConnectClient(isTcp: true, name)), storage))];
        _locks = await Task.WhenAll(_stores.Select(store => store.Client.AcquireLockAsync("held")));
    }

    public override Task CheckRoundAsync()
    {
        var full = Cluster.Storage.Find(node => node.LogSince(0).Contains(SmallMachineTests.FullLine, StringComparison.Ordinal));
        Require.That(full is null, $"{full} stopped voting, because its disk was full");
        return Task.CompletedTask;
    }

    public override async Task<string> FinishAsync()
    {
        foreach (var held in _locks)
        {
            var fenced = await held.Transaction().Set("/fenced", "1").CommitAsync();
            Require.That(fenced.Succeeded && !held.Lost.IsCancellationRequested, "a lock was lost");
        }

        return $"the limit of {resource} warned first, kept the locks, and had a way out";
    }

    private static async Task RequireGrowthAsync(GrowingData data, long bytes, string when)
    {
        var rejection = await data.GrowAsync(bytes);
        Require.That(rejection is null, $"a write was rejected {when}: {rejection}");
    }

    private static async Task<bool> AdmitsDeletesAsync(StoreAccess store)
    {
        try
        {
            await store.Client.DeleteAsync("/missing", Revision.Clobber);
            return true;
        }
        catch (DoozerException exception) when (exception.Message.Contains("store is full", StringComparison.Ordinal))
        {
            // After a leader change, the rejection is the last error of an unknown outcome.
            return false;
        }
    }

    private async Task FillAndEmptyAsync(string kind)
    {
        var data = CreateData(kind);
        var limit = await FillUntilWarningAsync(data);
        var rejection = await FillAsync(data, limit);
        await Task.WhenAll(_stores.Select(async store => await (await store.Client.AcquireLockAsync(kind)).DisposeAsync()));

        // Four rounds of files or large states write more log than a small volume holds.
        await data.RewriteAsync(rounds: resource == "disk" ? 4 : 1);
        if (kind == GrowingData.SmallStates)
        {
            await data.ClearAsync();
        }
        else
        {
            await Task.WhenAll(_stores.Select(store => DeleteAsync(store, kind)));
        }

        Run.Print($"  {kind}: wrote and deleted {data.Count}; {rejection}");
        await RequireGrowthAsync(data, (long)(limit / 25 / data.Cost), "after the deletes");
    }

    /// <summary>Leaves a majority no room for a snapshot. This comes first, because the journals later have free pages.</summary>
    private async Task CrowdOutSnapshotsAsync()
    {
        var store = _stores[0];
        await RequireGrowthAsync(new(GrowingData.Files, [store], new(Run.Random.Next())), 10 << 20, "in an empty store");
        var otherFiles = await _volumes.CrowdFollowersAsync();
        await Run.UntilAsync(async () => !await AdmitsDeletesAsync(store), "deletes are rejected");

        await (await store.Client.AcquireLockAsync("crowded")).DisposeAsync();
        var status = await _volumes.RunCliAsync("status", "--wait");
        Require.That(status.Contains("No snapshot fits", StringComparison.Ordinal), status);
        Require.That(!status.Contains("delete files", StringComparison.OrdinalIgnoreCase), status);

        otherFiles.ForEach(File.Delete);
        foreach (var each in _stores)
        {
            await Run.UntilAsync(() => AdmitsDeletesAsync(each), "deletes resume");
        }

        await DeleteAsync(store, GrowingData.Files);
        Run.Print("  while no snapshot fitted on the followers, deletes were rejected and locks worked");
    }

    // Each gets its own generator, because the number of writes before a rejection depends on timing.
    private GrowingData CreateData(string kind) => new(kind, _stores, new(Run.Random.Next()));

    /// <summary>Approaches the limit in steps until the status and the log warn. Returns the limit of all stores.</summary>
    private async Task<long> FillUntilWarningAsync(GrowingData data)
    {
        // Stores share a node's memory and disk, so a leader that lags in another store still counts the data deleted there.
        await Run.UntilAsync(HasRoomAsync, "the earlier deletes clear the warning");
        var logged = Cluster.Storage.ToDictionary(node => node, node => node.Process.Log.Length);
        while (true)
        {
            Run.Stop.ThrowIfCancellationRequested();
            var status = await Cluster.ReadStatusAsync();
            var capacity = status.Stores.Select(store => store.Capacity!).MaxBy(store => store.Percent)!;
            var limit = capacity.LimitBytes * (resource == "size" ? _stores.Count : 1);
            if (capacity.Percent < WarningPercent)
            {
                await RequireGrowthAsync(data, (long)(limit * (93 - capacity.Percent) / 100 / data.Cost), "before the warning");
                continue;
            }

            Require.That(capacity.Resource == resource, $"the store is limited by {capacity.Resource}");
            Require.That(
                status is { Healthy: true, Standing: "warning" } && status.Notices.Any(IsWarning), "the status does not warn");
            await Run.UntilAsync(
                () => logged.Any(before => IsWarning(before.Key.Process.Log[before.Value..])), "a node logs the warning");
            return limit;
        }
    }

    private async Task<bool> HasRoomAsync()
    {
        var status = await Cluster.ReadStatusAsync();
        return status.Stores.All(store => store.Capacity is { Percent: < WarningPercent }) && !status.Notices.Any(IsWarning);
    }

    private async Task<string> FillAsync(GrowingData data, long limit)
    {
        var rejection = await data.GrowAsync(limit) ?? "no write was rejected";
        Require.That(rejection.Contains($"limited by {resource}", StringComparison.Ordinal), rejection);
        return rejection;
    }

    /// <summary>Deletes the files, or the states of the grain type that <c>doozer du</c> lists first.</summary>
    private async Task DeleteAsync(StoreAccess store, string kind)
    {
        if (kind == GrowingData.Files)
        {
            await _volumes.RunCliAsync("--store", store.Name, "delall", "/files/**");
            return;
        }

        var largest = JsonNode.Parse(await _volumes.RunCliAsync("--store", store.Name, "du", "/grain", "--json"))!["groups"]![0]!;
        Require.That((string?)largest["grainType"] == kind, $"'doozer du' lists {largest} first");
        await _volumes.RunCliAsync("--store", store.Name, "delall", (string)largest["path"]!, "--older-than", "1ms");
    }
}
