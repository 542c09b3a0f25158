using System.CommandLine;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that measures the testing guide's scenarios, each with the creation and disposal of its store.</summary>
internal static class TestClusterCommand
{
    private static readonly Option<int> Rounds = new("--rounds") { Description = "The rounds", DefaultValueFactory = _ => 5 };

    private static readonly (string Name, int Tests, Func<DoozerTestStore, Task> RunAsync)[] Scenarios =
    [
        ("Lose a lock", 1, LoseLockAsync),
        ("Partition the holder", 1, PartitionHolderAsync),
        ("Partition the leader", 1, PartitionLeaderAsync),
        ("Lose and regain the quorum", 1, LoseQuorumAsync),
        ("Unknown outcome", 1, HideOutcomeAsync),
        ("Nightly job", 1, RunNightlyJobAsync),
        ("50 isolated tests, in turn", 50, store => WriteAsync(store.Connect().Client)),
    ];

    public static Command Create()
    {
        var command = new Command("test-cluster", "The duration of typical tests on a warm in-process cluster") { Rounds };
        command.SetAction((parsed, cancellationToken) =>
            MeasureAsync(LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds)), cancellationToken));
        return command;
    }

    private static async Task MeasureAsync(int rounds, CancellationToken cancellationToken)
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 3, cancellationToken: cancellationToken);
        Console.WriteLine("| Scenario | Median (ms) | Min (ms) | Max (ms) |");
        Console.WriteLine("|---|--:|--:|--:|");
        foreach (var scenario in Scenarios)
        {
            var times = new List<long>();
            for (var round = 0; round <= rounds; round++)
            {
                var watch = Stopwatch.StartNew();
                for (var test = 0; test < scenario.Tests; test++)
                {
                    await using var store = await cluster.CreateStoreAsync(cancellationToken: cancellationToken);
                    await scenario.RunAsync(store);
                }

                times.Add(watch.ElapsedMilliseconds);
            }

            // The first round warms up.
            long[] warm = [.. times.Skip(1).Order()];
            Console.WriteLine($"| {scenario.Name} | {warm[rounds / 2]} | {warm[0]} | {warm[^1]} |");
        }
    }

    private static async Task LoseLockAsync(DoozerTestStore store)
    {
        await using var held = await store.Connect().Client.AcquireLockAsync("import");
        await store.ExpireLockAsync("import");
        await store.UntilAsync(() => held.Lost.IsCancellationRequested);
    }

    private static async Task PartitionHolderAsync(DoozerTestStore store)
    {
        var holder = store.Connect(client => client.LeaseTime = TimeSpan.FromSeconds(1));
        await using var held = await holder.Client.AcquireLockAsync("import");
        holder.Partition();
        await store.UntilAsync(() => held.Lost.IsCancellationRequested);
        holder.Heal();
        await using var next = await store.Client.AcquireLockAsync("import");
    }

    private static async Task PartitionLeaderAsync(DoozerTestStore store)
    {
        await store.PartitionNodeAsync((await store.LeaderAsync()).Index);
        await WriteAsync(store.Client);
    }

    private static async Task LoseQuorumAsync(DoozerTestStore store)
    {
        var impatient = store.Connect(client => client.RequestTimeout = TimeSpan.FromSeconds(0.2)).Client;
        store.LoseQuorum();
        await RequireFailureAsync<DoozerUnavailableException>(impatient.GetAsync("/stock"));
        await store.HealAsync();
        await WriteAsync(store.Client);
    }

    private static Task HideOutcomeAsync(DoozerTestStore store)
    {
        store.MakeOutcomeUnknown("/stock");
        return RequireFailureAsync<DoozerOutcomeUnknownException>(WriteAsync(store.Client));
    }

    private static async Task RunNightlyJobAsync(DoozerTestStore store)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddDoozerClient(store.ConnectionString)
            .AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask);
        using var application = builder.Build();
        await application.StartAsync();
        await store.WaitForJobAsync("report");
        await store.AdvanceTimeAsync(TimeSpan.FromDays(1));
        await store.WaitForJobAsync("report");
        await application.StopAsync();
    }

    private static Task<Revision> WriteAsync(IDoozer doozer) => doozer.SetAsync("/stock", "7", Revision.Missing);

    private static async Task RequireFailureAsync<T>(Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (call.Exception?.InnerException is not T)
        {
            throw new InvalidOperationException($"the call did not fail with {typeof(T).Name}", call.Exception);
        }
    }
}
