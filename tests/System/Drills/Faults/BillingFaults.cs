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
        new("full", DrainFullStoreAsync),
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
        await run.PollAsync(async () => await Batches.CountFailedAsync(run) > 0, "an order has failed");
        await orders.DrainAsync();
        orders.Switch(BillingLoad.RefuseFile, isOn: false);
        run.Print($"  failed batches: {await Batches.CountFailedAsync(run)}");
        await run.Cluster.RunCliAsync(["streams", "retry", "--all"]);
    }

    /// <summary>Drains a growing chain from a store that refuses publishers, through kills and a retry of booked bills.</summary>
    private async Task DrainFullStoreAsync(DrillRun run)
    {
        var filled = await FillAsync(run);
        await BillThroughKillAsync(run);
        var grown = (await run.Cluster.ReadStatusAsync()).Stores[0].Capacity!;
        run.Print($"  the bills wait at {grown.Percent}%, projected {grown.ProjectedPercent}%");
        Require.That(grown.UsedBytes > 2 * filled, $"the backlog has only grown from {filled} to {grown.UsedBytes} bytes");
        await Batches.RequireNoneFailedAsync(run);
        await BounceThroughKillAsync(run);

        // Any other failed batch remains, and fails the round.
        run.Print($"  failed batches, which the ledger has booked: {await Batches.CountFailedAsync(run)}");
        await run.Cluster.RunCliAsync(["streams", "retry", $"{BillingLoad.Bills}/{BillingLoad.BouncingShop}"]);
    }

    /// <summary>Holds the subscribers until every silo's orders are refused, and returns the store's use in bytes.</summary>
    private async Task<long> FillAsync(DrillRun run)
    {
        orders.Switch(BillingLoad.FloodFile, isOn: true);
        orders.Switch(BillingLoad.PauseFile, isOn: true);
        orders.Switch(BillingLoad.HoldFile, isOn: true);
        await run.PollAsync(() => run.Cluster.Silos.TrueForAll(IsRefused), "the size limit refuses every silo's orders");

        var status = await run.Cluster.ReadStatusAsync();
        var capacity = status.Stores[0].Capacity!;
        run.Print($"  orders are refused at {capacity.Percent}%, projected {capacity.ProjectedPercent}%");
        Require.That(status.Standing == "warning" && status.Notices.Any(Capacity.IsWarning), "the status does not warn");
        return capacity.UsedBytes;

        bool IsRefused(Member silo) => silo.Events(DrillEventKind.CallFailed, run.Round.Injected)
            .Any(failure => failure.Value!.Contains("limited by size", StringComparison.Ordinal));
    }

    /// <summary>Kills the leader while orders become bills. The publishers keep competing for any room that is freed.</summary>
    private async Task BillThroughKillAsync(DrillRun run)
    {
        var leader = await Target.Leader(run);
        var marks = await Batches.CountMarksAsync(run);
        orders.Switch(BillingLoad.PauseFile, isOn: false);
        await run.UntilAsync(async () => await Batches.CountMarksAsync(run) > marks, "orders are billed");
        await Fault.InjectAsync(run, Hold.None, (Inject.Kill, leader));
        await Recover.Within(TestTimes.Hang)(run);
        await orders.UntilBookedAsync();
        orders.Switch(BillingLoad.FloodFile, isOn: false);
    }

    /// <summary>Kills all silos while the bills leave their queues, and those of one shop fail.</summary>
    private async Task BounceThroughKillAsync(DrillRun run)
    {
        orders.Switch(BillingLoad.BounceFile, isOn: true);
        orders.Switch(BillingLoad.HoldFile, isOn: false);
        await run.UntilAsync(async () => await Batches.CountFailedAsync(run) > 0, "a bill has failed");
        await KillAllAsync(run);
        await Task.WhenAll(run.Cluster.Silos.Select(silo => silo.StartAsync()));
        await Recover.Within(TestTimes.Hang)(run);
        await orders.DrainAsync();
        orders.Switch(BillingLoad.BounceFile, isOn: false);
    }
}
