using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The grain calls of one silo. It always increments the counters, and follows its <see cref="GrainOrder"/>.</summary>
internal sealed class GrainLoad(string silo, IServiceProvider services)
{
    /// <summary>The keys of the counters and the reminders. Each round also has one pair of accounts for each key.</summary>
    public static readonly string[] Keys = ["a", "b", "c", "d", "e", "f"];

    // This delay stands for a busy silo: even under a light load, most transactions are then between their two phases.
    private static readonly TimeSpan PreparedDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IncrementInterval = TimeSpan.FromSeconds(2);
    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();
    private volatile GrainOrder _order = GrainOrder.None;

    public static string PairOf(int round, string key) => $"{round}{key}";

    public static string LockOf(int round) => $"round-{round}";

    public static void Configure(ISiloBuilder silo, NodePlan plan)
    {
        if (!plan.Loads.HasFlag(Loads.Grains))
        {
            return;
        }

        silo.UseTransactions();
        silo.Configure<ReminderOptions>(reminders => reminders.MinimumReminderPeriod = DrillReminderGrain.Period);
        silo.AddIncomingGrainCallFilter(async call =>
        {
            if (call.MethodName == "Prepared")
            {
                await Task.Delay(PreparedDelay);
            }

            await call.Invoke();
        });
    }

    public Task RunAsync(CancellationToken stop)
    {
        return Task.WhenAll(
        [
            RepeatAsync(async () => _order = await GrainOrder.ReadAsync(silo)),
            RepeatAsync(() => HoldAsync(_order)),
            .. Keys.Select(key => RepeatAsync(() => IncrementAsync(key))),
            .. Keys.Select(key => RepeatAsync(() => FollowAsync(_order, key))),
        ]);

        Task RepeatAsync(Func<Task> step) => CallLoad.RepeatAsync(_ => step(), DrillEventKind.CallFailed, stop);
    }

    private static void Print(DrillEventKind kind, string key, long began, params long[] numbers) =>
        DrillEvent.Print(new(kind, key, Began: began) { Numbers = numbers });

    private async Task IncrementAsync(string key)
    {
        await Task.Delay(IncrementInterval);
        var began = Stopwatch.GetTimestamp();
        Print(DrillEventKind.Increment, key, began, await _grains.GetGrain<IDrillCounterGrain>(key).IncrementAsync());
    }

    private async Task HoldAsync(GrainOrder order)
    {
        var name = LockOf(order.Round);
        var began = Stopwatch.GetTimestamp();
        if (order.Task == GrainTask.Work && await _grains.GetGrain<IDrillHolderGrain>(name).HoldAsync() is { } token)
        {
            Print(DrillEventKind.Holding, name, began, token);
        }
    }

    private async Task FollowAsync(GrainOrder order, string key)
    {
        var pair = PairOf(order.Round, key);
        var began = Stopwatch.GetTimestamp();
        switch (order.Task)
        {
            case GrainTask.SetReminders:
                await _grains.GetGrain<IDrillReminderGrain>(key).SetAsync();
                Print(DrillEventKind.ReminderSet, key, began);
                break;
            case GrainTask.Work:
                Print(DrillEventKind.Transfer, pair, began, await _grains.GetGrain<IDrillTellerGrain>(pair).TransferAsync());
                break;
            case GrainTask.Audit:
                Print(DrillEventKind.Balances, pair, began, await _grains.GetGrain<IDrillTellerGrain>(pair).ReadAsync());
                break;
        }
    }
}
