using System.Collections.Concurrent;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Runs RoutedApplication, built with the packages of two versions, and reads its output. No call may fail.</summary>
internal sealed class RoutedCalls(string last, string next) : Workload
{
    private const int RoundsPerStep = 20;
    private static readonly string[] Stores = [NodePlan.DefaultStore, NodePlan.SecondStore];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly ConcurrentDictionary<(Member Silo, string Store), int> _rounds = new();
    private readonly ConcurrentQueue<string> _failures = new();

    public Fault Upgrade(int index) => new($"start silo {index + 1} with the new version", async _ =>
    {
        var silo = Cluster.Silos[index];
        await silo.StopAsync(Limit);
        silo.Program = next;
        silo.Start();
    });

    public override Task StartAsync()
    {
        Cluster.Silos.ForEach(silo => silo.Start());
        return CheckRoundAsync();
    }

    /// <summary>Waits until every silo is served by both stores, and another voter may stop.</summary>
    public override async Task CheckRoundAsync()
    {
        var goals = Cluster.Silos.SelectMany(_ => Stores, (silo, store) => (silo, store))
            .ToDictionary(load => load, load => _rounds.GetValueOrDefault(load) + RoundsPerStep);
        await Run.UntilAsync(
            () => !_failures.IsEmpty || goals.All(goal => _rounds.GetValueOrDefault(goal.Key) >= goal.Value),
            "all silos are served", Limit);
        await Cluster.RunCliAsync(["status", "--wait"]);
        Require.That(_failures.IsEmpty, string.Join("; ", _failures.Take(3)));
    }

    public override Task<string> FinishAsync() =>
        Task.FromResult($"{_rounds.Values.Sum()} rounds of a lock, a write, a watch and a read; no call failed");

    protected override bool Prepare()
    {
        foreach (var silo in Cluster.Silos)
        {
            silo.Program = last;
            silo.Arguments = [];
            silo.Printed += line => Read(silo, line);
        }

        return true;
    }

    private void Read(Member silo, string line)
    {
        if (line.Split(' ') is ["served", var store])
        {
            _rounds.AddOrUpdate((silo, store), 1, (_, rounds) => rounds + 1);
        }

        var isNoise = silo.Program == next && line.StartsWith("fail:", StringComparison.Ordinal)
            && line.Contains("is not currently active", StringComparison.Ordinal);
        if (isNoise || line.StartsWith("call failed:", StringComparison.Ordinal))
        {
            _failures.Enqueue($"{silo}: {line}");
        }
    }
}
