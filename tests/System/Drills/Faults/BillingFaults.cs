using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The faults of the drill <c>streams commits</c>. Each meets orders in flight.</summary>
internal sealed class BillingFaults(BilledOrders orders)
{
    public Fault[] All =>
    [
        new("kill-leader", Inject.Kill, Target.Leader),
        new("kill-routing", Inject.Kill, Target.Any(Role.Routing)),
        new("kill-all", run => RepeatBillsAsync(run, () => KillAllAsync(run))),
        new("restore", run => RepeatBillsAsync(run, () => RestoreAsync(run))),
        new("retry", RetryAsync),
    ];

    private static Task KillAllAsync(DrillRun run)
    {
        run.Round.Victims.AddRange(run.Cluster.Silos);
        return Task.WhenAll(run.Cluster.Silos.Select(silo => silo.KillAsync()));
    }

    private static async Task RestoreAsync(DrillRun run)
    {
        var backup = Path.Combine(run.Cluster.Root, $"round{run.Round.Number}.backup");
        await run.Cluster.RunCliAsync(["backup", "--all", backup]);
        await KillAllAsync(run);
        run.Cluster.Storage.ForEach(node => node.Wipe());
        var first = run.Cluster.Storage[0];
        await first.RunAsync(run.Cluster.Setup.Doozerd, ["restore", backup, .. NodeCommand.LocationOf(first.Plan)]);
        await first.StartAsync();
    }

    /// <summary>Stops all silos while booked bills are still queued, and requires that those are delivered again.</summary>
    private async Task RepeatBillsAsync(DrillRun run, Func<Task> stopAsync)
    {
        var before = orders.Placed;
        orders.Switch(BillingLoad.HoldFile, isOn: true);
        await orders.BeginRoundAsync();
        await stopAsync();
        var restarted = Stopwatch.GetTimestamp();
        orders.Switch(BillingLoad.AuditFile, isOn: true);
        orders.Switch(BillingLoad.HoldFile, isOn: false);
        await Task.WhenAll(run.Cluster.Silos.Where(silo => !silo.IsRunning).Select(silo => silo.StartAsync()));
        await run.PollAsync(() => orders.CountRepetitions(restarted) > 0, "booked bills are delivered again");

        // No order has been placed since the restart, so this counts the data that has survived.
        var placed = (await orders.DrainAsync()).Chunk(6).Sum(shop => shop[0]);
        Require.That(placed > before, $"{placed} orders remain, although {before} were placed before this round");
    }

    private async Task RetryAsync(DrillRun run)
    {
        orders.Switch(BillingLoad.RefuseFile, isOn: true);
        await run.PollAsync(async () => await orders.CountAsync("failed/*/*") > 0, "an order has failed");
        await orders.DrainAsync();
        orders.Switch(BillingLoad.RefuseFile, isOn: false);
        run.Print($"  failed batches: {await orders.CountAsync("failed/*/*")}");
        await run.Cluster.RunCliAsync(["streams", "retry", "--all"]);
    }
}
