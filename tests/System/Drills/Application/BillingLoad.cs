using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Places orders, which one grain bills and another one books. Files in the working directory switch the load, because no fault
/// affects those.
/// </summary>
internal sealed class BillingLoad(NodePlan plan, IGrainFactory grains)
{
    public const int Shops = 16;
    public const string Orders = "drill-orders";
    public const string Bills = "drill-bills";

    /// <summary>While this file exists, no order is placed, and each silo reports the tallies instead.</summary>
    public const string AuditFile = "billing.audit";

    /// <summary>While this file exists, the bills stay in their queues.</summary>
    public const string HoldFile = "billing.hold";

    /// <summary>While this file exists, the orders of <see cref="RefusedAmount"/> fail.</summary>
    public const string RefuseFile = "billing.refuse";

    /// <summary>While this file exists, the bills of <see cref="BouncingShop"/> fail, but not in the ledger.</summary>
    public const string BounceFile = "billing.bounce";

    /// <summary>While this file exists, no order is billed.</summary>
    public const string PauseFile = "billing.pause";

    /// <summary>While this file exists, the orders are large.</summary>
    public const string FloodFile = "billing.flood";

    public const int RefusedAmount = 1;
    public const string BouncingShop = "0";

    // A large order, its bill and their marks take about 3.6 times the order, and a store reserves 4 times.
    private const double BillGrowth = 2.5;
    private const int LargeBytes = 4_000;
    private const int Callers = 4;
    private const int OrdersPerReport = 10;

    public bool UsesTwoCalls => plan.UsesTwoCalls;

    public static void Configure(ISiloBuilder silo, NodePlan plan)
    {
        if (plan.Loads.HasFlag(Loads.Billing))
        {
            silo.AddDoozerStreams(StreamLoad.Provider).Services
                .AddSingleton(services => new BillingLoad(plan, services.GetRequiredService<IGrainFactory>()));
        }
    }

    public static IAsyncStream<DrillOrder> StreamOf(Grain grain, string space) =>
        grain.GetStreamProvider(StreamLoad.Provider).GetStream<DrillOrder>(space, grain.GetPrimaryKeyString());

    public static DrillOrder CreateOrder(int amount) =>
        new(amount, RandomNumberGenerator.GetBytes(File.Exists(FloodFile) ? LargeBytes : 0));

    public static DrillOrder CreateBill(DrillOrder order) =>
        order with { Body = RandomNumberGenerator.GetBytes((int)(BillGrowth * order.Body.Length)) };

    public static void Report(bool isApplied)
    {
        if (!isApplied)
        {
            DrillEvent.Print(new(DrillEventKind.Repeated));
        }
    }

    public Task RunAsync(CancellationToken stop) => CallLoad.RepeatAsync(
        _ => File.Exists(AuditFile) ? AuditAsync() : Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => PlaceAsync(stop))),
        DrillEventKind.CallFailed,
        stop);

    // The callers never pause, so that each kill meets orders in flight.
    private async Task PlaceAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && !File.Exists(AuditFile))
        {
            var shop = $"{Random.Shared.Next(Shops)}";
            for (var count = 0; count < OrdersPerReport; count++)
            {
                var amount = count == 0 ? RefusedAmount : Random.Shared.Next(2, 1_000_000);
                await grains.GetGrain<IDrillSalesGrain>(shop).PlaceAsync(amount);
            }

            DrillEvent.Print(new(DrillEventKind.Published, shop));
        }
    }

    private async Task AuditAsync()
    {
        var began = Stopwatch.GetTimestamp();
        var tallies = await Task.WhenAll(
            from shop in Enumerable.Range(0, Shops)
            from grain in GrainsOf($"{shop}")
            select grain.ReadAsync());
        DrillEvent.Print(new(DrillEventKind.Audited, Began: began)
        {
            Numbers = [.. tallies.SelectMany(tally => new[] { tally.Count, tally.Sum })],
        });
    }

    private IDrillTallyGrain[] GrainsOf(string shop) =>
    [
        grains.GetGrain<IDrillSalesGrain>(shop),
        grains.GetGrain<IDrillBillingGrain>(shop),
        grains.GetGrain<IDrillLedgerGrain>(shop),
    ];
}
