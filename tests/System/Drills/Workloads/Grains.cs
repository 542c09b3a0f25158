using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Directs and judges the <see cref="GrainLoad"/> of every silo. In each round, the fault's victim first activates new accounts
/// and takes a new lock. A survivor then competes for both.
/// </summary>
internal sealed class Grains : Workload
{
    private Member _victim = null!;
    private Member _survivor = null!;
    private long _paused;

    private string[] Pairs => Array.ConvertAll(GrainLoad.Keys, key => GrainLoad.PairOf(Run.Round.Number, key));

    private string Lock => GrainLoad.LockOf(Run.Round.Number);

    // The reminders are set only once, because setting them again would hide a lost one.
    public override async Task StartAsync()
    {
        var silo = Run.Pick(Cluster.Silos);
        Order(silo, GrainTask.SetReminders);
        await UntilEachAsync([silo], DrillEventKind.ReminderSet, GrainLoad.Keys, since: 0);
        Order(silo, GrainTask.None);
    }

    public async Task AssignAsync(Member victim, Member survivor)
    {
        _victim = victim;
        _survivor = survivor;
        _paused = long.MaxValue;
        await StartWorkAsync(victim);
        Run.Print($"  {victim} has the accounts, {survivor} competes for them, and {await Target.Leader(Run)} leads");
    }

    /// <summary>Records that the victim is about to be paused. After that, it may act on a lock that it has lost.</summary>
    public void NotePause() => _paused = Stopwatch.GetTimestamp();

    /// <summary>Makes the survivor compete with a victim that is still a member.</summary>
    public void Compete() => Order(_survivor, GrainTask.Work);

    /// <summary>Waits until the survivor has the accounts and the lock of a victim that was declared dead.</summary>
    public Task TakeOverAsync() => StartWorkAsync(_survivor);

    public void EndWork()
    {
        Order(_victim, GrainTask.None);
        Order(_survivor, GrainTask.None);
    }

    /// <summary>Waits until all grains and reminders work again, and reports the violations.</summary>
    public override async Task CheckRoundAsync()
    {
        var since = Stopwatch.GetTimestamp();
        Order(_survivor, GrainTask.Audit);
        await UntilEachAsync([_survivor], DrillEventKind.Balances, Pairs, since);
        Order(_survivor, GrainTask.None);
        await UntilEachAsync(Cluster.Silos, DrillEventKind.ReminderFired, GrainLoad.Keys, since);
        foreach (var silo in Cluster.Silos)
        {
            await UntilEachAsync([silo], DrillEventKind.Increment, GrainLoad.Keys, since);
        }

        var violations = Pairs.SelectMany(CheckBalances).Concat(GrainLoad.Keys.SelectMany(CheckCounter)).Concat(CheckLock());
        violations.ToList().ForEach(Run.Report);
    }

    public override Task<string> FinishAsync()
    {
        var encrypts = Cluster.Silos.TrueForAll(silo => silo.LogSince(0).Contains("which encrypts", StringComparison.Ordinal));
        Require.That(encrypts == Cluster.Hosts.HasFlag(Hosts.Encryption), "the silos do not encrypt as their settings say");
        return Task.FromResult($"{Cluster.Silos.Sum(silo => silo.Events(DrillEventKind.Transfer).Count())} transfers");
    }

    protected override bool Prepare()
    {
        Cluster.Silos.ForEach(silo => silo.Plan = silo.Plan with { Loads = silo.Plan.Loads | Loads.Grains });
        return true;
    }

    /// <summary>Replaces the order that a silo and its successors follow.</summary>
    private void Order(Member silo, GrainTask task) => new GrainOrder(task, Run.Round.Number).Write(Cluster.Root, silo.Plan.Name);

    private async Task StartWorkAsync(Member silo)
    {
        var since = Stopwatch.GetTimestamp();
        Order(silo, GrainTask.Work);
        await UntilEachAsync([silo], DrillEventKind.Transfer, Pairs, since);
        await UntilEachAsync([silo], DrillEventKind.Holding, [Lock], since);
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
        var samples = Events(DrillEventKind.Holding, Lock).Except(_victim.Events(DrillEventKind.Holding, _paused)).ToList();
        var overlaps =
            from older in samples
            from newer in samples
            where older.Numbers[0] < newer.Numbers[0] && older.Began > newer.Time
            select $"the lock {Lock} had two holders, with the tokens {older.Numbers[0]} and {newer.Numbers[0]}";
        return overlaps.Distinct();
    }

    private IEnumerable<DrillEvent> Events(DrillEventKind kind, string key) =>
        Cluster.Silos.SelectMany(silo => silo.Events(kind)).Where(happened => happened.Path == key);

    private Task<TimeSpan> UntilEachAsync(List<Member> silos, DrillEventKind kind, string[] keys, long since) => Run.PollAsync(
        () => !keys.Except(silos.SelectMany(silo => silo.Events(kind, since)).Select(happened => happened.Path)).Any(),
        $"{string.Join(" or ", silos)} reports {kind} for each of {string.Join(", ", keys)}");
}
