namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Holds a lock on each transport while the disks of all followers hang for longer than a lease. A renewal needs no disk, so the
/// locks must be kept. They are not held during other faults, which may cost the majority.
/// </summary>
internal sealed class HeldLocks : Workload
{
    // The file keeps its size, so that a full store accepts its writes.
    private const string Probe = "/drill/stalled";
    private int _stalls;

    public HeldLocks() => HangFollowers = new("hang the disks of all followers", HoldThroughStallAsync);

    public static TimeSpan Stall { get; } = 1.5 * new DoozerClientOptions().LeaseTime;

    public Fault HangFollowers { get; }

    public override Task<string> FinishAsync()
    {
        Require.That(_stalls > 0, "the followers' disks never hung while locks were held");
        return Task.FromResult($"the locks were kept through {_stalls} stalls of the followers' disks");
    }

    /// <summary>Waits for the duration of a stall, while a write is pending at each node.</summary>
    private static async Task RequireStallAsync(DrillRun run)
    {
        var writes = run.Cluster.Storage.Select(async node =>
        {
            using var client = run.Cluster.Connect(node, Stall);
            var (outcome, _) = await client.SetAsync(Probe, "x");
            Require.That(outcome != Outcome.Ok, $"{node} acknowledged a write, although the disks of a majority should hang");
        });
        await Task.WhenAll(writes.Append(Task.Delay(Stall, run.Stop)));
    }

    private async Task HoldThroughStallAsync(DrillRun run)
    {
        await using var orleans = Cluster.ConnectClient();
        await using var tcp = Cluster.ConnectClient(isTcp: true);
        await using var overOrleans = await orleans.AcquireLockAsync("held-over-orleans", run.Stop);
        await using var overTcp = await tcp.AcquireLockAsync("held-over-tcp", run.Stop);
        await Files.WaitForWriteAsync(run, Cluster.Storage[0], Probe, Stall);
        var followers = Cluster.Storage.Except([await Target.Leader(run)]);

        await Fault.InjectAsync(run, RequireStallAsync, [.. followers.Select(follower => (Inject.HangDisk, follower))]);

        // A revocation that the leader proposed during the stall takes effect before this write.
        await Files.WaitForWriteAsync(run, Cluster.Storage[0], Probe, Stall);
        foreach (var held in new[] { overOrleans, overTcp })
        {
            var fenced = await held.Transaction().CommitAsync(run.Stop);
            if (!fenced.Succeeded || held.Lost.IsCancellationRequested)
            {
                run.Report($"the lock {held.Name} was lost while only the followers' disks hung");
            }
        }

        _stalls++;
    }
}
