using System.Diagnostics;
using Orleans.Doozer.SystemTests.Outages;

namespace Orleans.Doozer.SystemTests.Partitions;

/// <summary>
/// Directs and judges the application during one fault. The victim first activates the round's accounts and takes its lock. The
/// survivor then competes for both.
/// </summary>
internal sealed class GrainRound(int number, DrillCluster cluster, DrillProcess victim, DrillProcess survivor)
{
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly string[] _pairs = Array.ConvertAll(GrainLoad.Keys, key => GrainLoad.PairOf(number, key));
    private readonly string _lock = GrainLoad.LockOf(number);

    public DrillProcess Victim => victim;

    /// <summary>Gets or sets when the victim was paused. After that, it may act on a lock that it has lost.</summary>
    public long Paused { get; set; } = long.MaxValue;

    public async Task BeginAsync()
    {
        // The reminders are set only once, because setting them again would hide a lost one.
        if (number == 0)
        {
            survivor.Order(new(GrainTask.SetReminders));
            await UntilEachAsync([survivor], DrillEventKind.ReminderSet, GrainLoad.Keys, _began);
            survivor.Order(GrainOrder.None);
        }

        await StartWorkAsync(victim);
    }

    /// <summary>Makes the survivor compete with a victim that is still a member.</summary>
    public void Compete() => survivor.Order(new(GrainTask.Work, number));

    /// <summary>Waits until the survivor has the accounts and the lock of a victim that was declared dead.</summary>
    public Task TakeOverAsync() => StartWorkAsync(survivor);

    public void EndWork()
    {
        victim.Order(GrainOrder.None);
        survivor.Order(GrainOrder.None);
    }

    /// <summary>Waits until all grains and reminders work again, and returns the violations.</summary>
    public async Task<List<string>> JudgeAsync()
    {
        var since = Stopwatch.GetTimestamp();
        survivor.Order(new(GrainTask.Audit, number));
        await UntilEachAsync([survivor], DrillEventKind.Balances, _pairs, since);
        survivor.Order(GrainOrder.None);
        await UntilEachAsync(cluster.All, DrillEventKind.ReminderFired, GrainLoad.Keys, since);
        foreach (var silo in cluster.All)
        {
            await UntilEachAsync([silo], DrillEventKind.Increment, GrainLoad.Keys, since);
        }

        return [.. _pairs.SelectMany(CheckBalances), .. GrainLoad.Keys.SelectMany(CheckCounter), .. CheckLock()];
    }

    private async Task StartWorkAsync(DrillProcess silo)
    {
        var since = Stopwatch.GetTimestamp();
        silo.Order(new(GrainTask.Work, number));
        await UntilEachAsync([silo], DrillEventKind.Transfer, _pairs, since);
        await UntilEachAsync([silo], DrillEventKind.Holding, [_lock], since);
    }

    private IEnumerable<string> CheckBalances(string pair)
    {
        var audit = Events(DrillEventKind.Balances, pair).Last();
        if (audit.Numbers.Sum() != 0)
        {
            yield return $"the accounts {pair} have lost their total: the balances are {string.Join(" and ", audit.Numbers)}";
        }

        var acknowledged = Events(DrillEventKind.Transfer, pair).Count(transfer => transfer.Time < audit.Began);
        if (audit.Numbers[1] < acknowledged)
        {
            yield return $"the accounts {pair} show {audit.Numbers[1]} of {acknowledged} acknowledged transfers";
        }
    }

    // After a lost increment, a counter returns a value twice, or a lower one than before.
    private IEnumerable<string> CheckCounter(string key)
    {
        var increments = Events(DrillEventKind.Increment, key).OrderBy(increment => increment.Numbers[0]).ToList();
        return increments.Zip(increments.Skip(1))
            .Where(pair => pair.First.Numbers[0] == pair.Second.Numbers[0] || pair.Second.Time < pair.First.Began)
            .Select(pair => $"the counter {key} lost its acknowledged increment to {pair.Second.Numbers[0]}").Take(1);
    }

    private IEnumerable<string> CheckLock()
    {
        var samples = Events(DrillEventKind.Holding, _lock).Except(victim.Events(DrillEventKind.Holding, Paused)).ToList();
        var overlaps =
            from older in samples
            from newer in samples
            where older.Numbers[0] < newer.Numbers[0] && older.Began > newer.Time
            select $"the lock {_lock} had two holders, with the tokens {older.Numbers[0]} and {newer.Numbers[0]}";
        return overlaps.Distinct();
    }

    private IEnumerable<DrillEvent> Events(DrillEventKind kind, string key) =>
        cluster.All.SelectMany(silo => silo.Events(kind)).Where(happened => happened.Path == key);

    private Task UntilEachAsync(List<DrillProcess> silos, DrillEventKind kind, string[] keys, long since) => cluster.UntilAsync(
        () => !keys.Except(silos.SelectMany(silo => silo.Events(kind, since)).Select(happened => happened.Path)).Any(),
        $"{string.Join(" or ", silos)} reports {kind} for each of {string.Join(", ", keys)}");
}
