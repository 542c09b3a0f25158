using System.Runtime.CompilerServices;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// A client uses nearly half of its link, and once adds a burst that takes up to 4 s to send. No write may fail, and the latency
/// must return to normal while the load continues.
/// </summary>
internal sealed class SlowLinkScenario(World world) : Scenario
{
    private const int BytesPerSecond = 200_000;
    private const int Periods = 300;
    private const int BurstPeriod = 20;
    private const double MaxCopies = 1.6;
    private static readonly byte[] Value = new byte[9000];
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    public override int[] Histories => [1000];

    public override void Start() => _ = world.GuardAsync(RunAsync());

    private async Task RunAsync()
    {
        var machine = new Machine(world, "app");
        var link = new LimitedLink(machine, BytesPerSecond, isFair: world.Chance(0.5));
        var transport = new Transport(world, machine, new(world.Bug), link);
        var options = new DoozerClientOptions { Owner = "app", Author = "app" };
        await using var client = new DoozerClient(_ => transport, options, new ClusterConnection(), machine, null, null);
        if (world.Bug == InjectedBug.RetriesUnlimited)
        {
            BudgetOf(CallerOf(client)) = new(TimeSpan.Zero, machine);
        }

        await client.NopAsync();
        List<Task<TimeSpan?>> writes = [];
        for (var period = 0; period < Periods; period++)
        {
            var count = period == BurstPeriod ? world.Random.Next(60, 85) : 1;
            writes.AddRange(Enumerable.Range(0, count).Select(_ => WriteAsync(client)));
            await Task.Delay(Period, machine);
        }

        var latencies = await Task.WhenAll(writes);
        var failed = latencies.Count(latency => latency is null);
        var copies = (double)link.PayloadBytes / Value.Length / writes.Count;
        world.Count("writes", writes.Count);
        world.Count("copies", link.PayloadBytes / Value.Length);
        if (failed > 0 || copies > MaxCopies || latencies[^1] > options.SilenceTimeout)
        {
            world.Fail(nameof(Scenario), $"retries sustain the overload: {failed} of {writes.Count} writes failed, each was "
                + $"sent {copies:0.0} times, and the last took {latencies[^1] ?? options.RequestTimeout}");
        }

        world.Heal();
    }

    /// <summary>Returns the latency of a write, or null if it fails.</summary>
    private async Task<TimeSpan?> WriteAsync(DoozerClient client)
    {
        var started = world.Now;
        try
        {
            await client.SetAsync("/load", Value, Revision.Clobber);
            return world.Now - started;
        }
        catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException)
        {
            return null;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_caller")]
    private static extern ref StoreCaller CallerOf(DoozerClient client);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_budget")]
    private static extern ref RetryBudget BudgetOf(StoreCaller caller);
}
