using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Requires that each saved order of the <see cref="BillingLoad"/> is billed once, and each bill booked once.</summary>
internal sealed class BilledOrders(bool usesTwoCalls) : Workload
{
    private const string Root = "/orleans-stream/*/*";

    /// <summary>Gets the number of saved orders at the latest audit.</summary>
    public long Placed { get; private set; }

    public override Task BeginRoundAsync()
    {
        Switch(BillingLoad.AuditFile, isOn: false);
        var since = Stopwatch.GetTimestamp();
        return Run.PollAsync(
            () => Cluster.Silos.TrueForAll(silo => silo.Events(DrillEventKind.Published, since).Count() >= 5),
            "every silo places orders");
    }

    public override async Task CheckRoundAsync()
    {
        var shops = (await DrainAsync()).Chunk(6).ToList();
        Placed = shops.Sum(shop => shop[0]);
        var wrong = shops.Count(shop => shop.Chunk(2).Any(tally => !tally.SequenceEqual(shop.AsSpan(0, 2))));
        var summary = $"{Placed} placed, {shops.Sum(shop => shop[2])} billed, {shops.Sum(shop => shop[4])} booked";
        Require.That(wrong == 0, $"the orders, bills and bookings of {wrong} shops differ: {summary}");
        Run.Print($"  {summary}");
    }

    public override Task<string> FinishAsync()
    {
        var repeated = CountRepetitions(since: 0);
        Require.That(Placed > 0, "no order was placed");
        return Task.FromResult($"{Placed} orders billed and booked once; {repeated} repeated deliveries");
    }

    /// <summary>Stops the orders, waits until no event is queued, and returns the tallies.</summary>
    public async Task<long[]> DrainAsync()
    {
        // A silo audits only after its own orders have completed.
        Switch(BillingLoad.AuditFile, isOn: true);
        await AuditAsync(Cluster.Silos);
        await Run.PollAsync(async () => await CountAsync("*/*") == 0, "the queues are empty");
        return await AuditAsync(Cluster.Silos[..1]);
    }

    public int CountRepetitions(long since) => Cluster.All.Sum(member => member.Events(DrillEventKind.Repeated, since).Count());

    /// <summary>Counts the files that match a glob in the provider's directory.</summary>
    public async Task<int> CountAsync(string glob)
    {
        await using var doozer = Cluster.ConnectClient(isTcp: true);
        return await doozer.WalkAsync($"{Root}/{glob}", cancellationToken: Run.Stop).CountAsync(Run.Stop);
    }

    public void Switch(string file, bool isOn)
    {
        var path = Path.Combine(Cluster.Root, file);
        if (isOn)
        {
            File.WriteAllText(path, "");
        }
        else
        {
            File.Delete(path);
        }
    }

    protected override bool Prepare()
    {
        Cluster.Silos.ForEach(
            silo => silo.Plan = silo.Plan with { Loads = silo.Plan.Loads | Loads.Billing, UsesTwoCalls = usesTwoCalls });
        return true;
    }

    private async Task<long[]> AuditAsync(List<Member> silos)
    {
        var since = Stopwatch.GetTimestamp();
        await Run.PollAsync(() => silos.TrueForAll(silo => FindAudit(silo) is not null), "the silos have read the tallies");
        return FindAudit(silos[0])!.Numbers;

        DrillEvent? FindAudit(Member silo) =>
            silo.Events(DrillEventKind.Audited, since).LastOrDefault(each => each.Began >= since);
    }
}
