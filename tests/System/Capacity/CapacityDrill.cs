using System.CommandLine;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.SystemTests.Scripts;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Capacity;

/// <summary>Fills three silos to each kind of limit, and recovers by deleting and by a rolling restart with more room.</summary>
internal sealed class CapacityDrill(ScriptRun run, CapacityCluster cluster, string resource, List<StoreAccess> stores)
{
    private static readonly string[] Resources = ["size", "memory", "disk"];

    public static Command CreateCommand(Option<int?> seed)
    {
        var only = new Option<string[]>("--only") { Description = "Which limits.", DefaultValueFactory = _ => Resources };
        only.AcceptOnlyFromAmong(Resources);
        var counts = new Option<int[]>("--stores") { Description = "How many stores.", DefaultValueFactory = _ => [1, 3] };
        var command = new Command("capacity", "Fills three silos to each limit, and empties them.") { only, counts, seed };
        command.SetAction((parsed, stop) => ScriptRun.RunAsync(
            parsed.GetValue(seed), run => RunAllAsync(run, parsed.GetRequiredValue(only), parsed.GetRequiredValue(counts)), stop));
        return command;
    }

    private static async Task<string> RunAllAsync(ScriptRun run, string[] resources, int[] counts)
    {
        foreach (var (resource, count) in resources.SelectMany(_ => counts, (resource, count) => (resource, count)))
        {
            string[] names = ["default", .. Enumerable.Range(1, count - 1).Select(number => $"store{number}")];
            var cluster = new CapacityCluster(resource, names);
            await using (cluster)
            {
                run.Print($"limit: {resource}, stores: {count}; after a failure, the logs are kept in {cluster.Root}");
                await cluster.StartAsync();
                await ConnectAndRunAsync(run, cluster, resource, names);
            }

            Directory.Delete(cluster.Root, recursive: true);
        }

        return "each limit warned first, kept its locks, and had a way out";
    }

    private static async Task ConnectAndRunAsync(ScriptRun run, CapacityCluster cluster, string resource, string[] names)
    {
        var ports = TestPorts.Take(2);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(ports[0], ports[1]);
            Array.ForEach(names, name => silo.AddDoozerGrainStorage(name, cluster.Uri, storage => storage.Store = name));
        });
        using var application = builder.Build();
        await application.StartAsync(run.Stop);
        var stores = names.Select(name => new StoreAccess(
            name,
            DoozerClient.Connect(cluster.Uri, new() { Store = name, SinglePort = true }),
            application.Services.GetRequiredKeyedService<IGrainStorage>(name))).ToList();
        try
        {
            await new CapacityDrill(run, cluster, resource, stores).RunAsync();
        }
        catch (Exception exception) when (exception is DoozerException or OrleansException)
        {
            cluster.RequireVoting();
            throw new ScriptFailure($"{exception}");
        }
        finally
        {
            await Task.WhenAll(stores.Select(store => store.Client.DisposeAsync().AsTask()));
            await application.StopAsync(CancellationToken.None);
        }
    }

    private static void Require(bool condition, string failure)
    {
        if (!condition)
        {
            throw new ScriptFailure(failure);
        }
    }

    private static async Task RequireGrowthAsync(GrowingData data, long bytes, string when)
    {
        var rejection = await data.GrowAsync(bytes);
        Require(rejection is null, $"a write was rejected {when}: {rejection}");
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

    private async Task RunAsync()
    {
        var locks = await Task.WhenAll(stores.Select(store => store.Client.AcquireLockAsync("held")));
        if (resource == "disk")
        {
            await CrowdOutSnapshotsAsync();
        }

        // Small states come last, because their tombstones stay for an hour.
        foreach (var kind in run.Shuffle([GrowingData.Files, GrowingData.LargeStates]).Append(GrowingData.SmallStates))
        {
            var data = CreateData(kind);
            var limit = await FillUntilWarningAsync(data);
            var rejection = await FillAsync(data, limit);
            await Task.WhenAll(stores.Select(async store => await (await store.Client.AcquireLockAsync(kind)).DisposeAsync()));

            // Four rounds of files or large states write more log than a small volume holds.
            await data.RewriteAsync(rounds: resource == "disk" ? 4 : 1);
            if (kind == GrowingData.SmallStates)
            {
                await data.ClearAsync();
            }
            else
            {
                await Task.WhenAll(stores.Select(store => DeleteAsync(store, kind)));
            }

            run.Print($"{kind}: wrote and deleted {data.Count}; {rejection}");
            await RequireGrowthAsync(data, (long)(limit / 25 / data.Cost), "after the deletes");
            cluster.RequireVoting();
        }

        var files = CreateData(GrowingData.Files);
        await FillAsync(files, 64 << 20);
        await cluster.EnlargeAsync();
        await RequireGrowthAsync(files, 2 << 20, "after the rolling restart");
        cluster.RequireVoting();
        foreach (var held in locks)
        {
            var fenced = await held.Transaction().Set("/fenced", "1").CommitAsync();
            Require(fenced.Succeeded && !held.Lost.IsCancellationRequested, "a lock was lost");
        }
    }

    /// <summary>Leaves a majority no room for a snapshot. This comes first, because the journals later have free pages.</summary>
    private async Task CrowdOutSnapshotsAsync()
    {
        var store = stores[0];
        await RequireGrowthAsync(new(GrowingData.Files, [store], new(run.Random.Next())), 10 << 20, "in an empty store");
        var otherFiles = await cluster.CrowdFollowersAsync();
        await Wait.UntilAsync(async () => !await AdmitsDeletesAsync(store), "deletes are rejected");

        await (await store.Client.AcquireLockAsync("crowded")).DisposeAsync();
        var status = await cluster.RunCliAsync("status", "--wait");
        Require(status.Contains("No snapshot fits", StringComparison.Ordinal), status);
        Require(!status.Contains("delete files", StringComparison.OrdinalIgnoreCase), status);
        cluster.RequireVoting();

        otherFiles.ForEach(File.Delete);
        foreach (var each in stores)
        {
            await Wait.UntilAsync(() => AdmitsDeletesAsync(each), "deletes resume");
        }

        await DeleteAsync(store, GrowingData.Files);
        run.Print("while no snapshot fitted on the followers, deletes were rejected and locks worked");
    }

    // Each gets its own generator, because the number of writes before a rejection depends on timing.
    private GrowingData CreateData(string kind) => new(kind, stores, new(run.Random.Next()));

    /// <summary>Approaches the limit in steps until the status and the log warn. Returns the limit of all stores.</summary>
    private async Task<long> FillUntilWarningAsync(GrowingData data)
    {
        var logged = cluster.Nodes.ToDictionary(node => node, node => node.Log.Length);
        while (true)
        {
            run.Stop.ThrowIfCancellationRequested();
            var status = await cluster.ReadStatusAsync();
            var capacity = status.Stores.Select(store => store.Capacity!).MaxBy(store => store.Percent)!;
            var limit = capacity.LimitBytes * (resource == "size" ? stores.Count : 1);
            if (capacity.Percent < 80)
            {
                await RequireGrowthAsync(data, (long)(limit * (93 - capacity.Percent) / 100 / data.Cost), "before the warning");
                continue;
            }

            Require(capacity.Resource == resource, $"the store is limited by {capacity.Resource}");
            Require(status is { Healthy: true, Standing: "warning" } && status.Notices.Any(IsWarning), "the status does not warn");
            await Wait.UntilAsync(
                () => Task.FromResult(logged.Any(before => IsWarning(before.Key.Log[before.Value..]))), "a node logs the warning");
            return limit;
        }

        static bool IsWarning(string text) => text.Contains("is nearly full", StringComparison.Ordinal);
    }

    private async Task<string> FillAsync(GrowingData data, long limit)
    {
        var rejection = await data.GrowAsync(limit) ?? "no write was rejected";
        Require(rejection.Contains($"limited by {resource}", StringComparison.Ordinal), rejection);
        return rejection;
    }

    /// <summary>Deletes the files, or the states of the grain type that <c>doozer du</c> lists first.</summary>
    private async Task DeleteAsync(StoreAccess store, string kind)
    {
        if (kind == GrowingData.Files)
        {
            await cluster.RunCliAsync("--store", store.Name, "delall", "/files/**");
            return;
        }

        var largest = JsonNode.Parse(await cluster.RunCliAsync("--store", store.Name, "du", "/grain", "--json"))!["groups"]![0]!;
        Require((string?)largest["grainType"] == kind, $"'doozer du' lists {largest} first");
        await cluster.RunCliAsync("--store", store.Name, "delall", (string)largest["path"]!, "--older-than", "1ms");
    }
}
