using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Requires that each saved order of the <see cref="BillingLoad"/> is billed once, and each bill booked once.</summary>
internal sealed class BilledOrders(bool usesTwoCalls) : Workload
{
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
        await Batches.RequireNoneFailedAsync(Run);
        Placed = shops.Sum(shop => shop[0]);
        var wrong = shops.Count(shop => !IsBalanced(shop));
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
        await StopOrdersAsync();
        await Batches.DrainAsync(Run);
        return await AuditAsync(Cluster.Silos[..1]);
    }

    /// <summary>Stops the orders, and waits until all are billed and booked, although their bills may still be queued.</summary>
    public async Task UntilBookedAsync()
    {
        await StopOrdersAsync();
        await Run.PollAsync(
            async () => (await AuditAsync(Cluster.Silos[..1])).Chunk(6).All(IsBalanced), "all orders are billed and booked");
    }

    public int CountRepetitions(long since) => Cluster.All.Sum(member => member.Events(DrillEventKind.Repeated, since).Count());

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

    private static bool IsBalanced(long[] shop) => shop.Chunk(2).All(tally => tally.SequenceEqual(shop.AsSpan(0, 2)));

    private async Task StopOrdersAsync()
    {
        // A silo audits only after its own orders have completed.
        Switch(BillingLoad.AuditFile, isOn: true);
        await AuditAsync(Cluster.Silos);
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
