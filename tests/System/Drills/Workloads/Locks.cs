using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Runs processes that contend for one lock. Undisturbed holders must not overlap, and the store must never accept a write from
/// an earlier holder after one from a later holder.
/// </summary>
internal sealed class Locks(int leaseSeconds) : Workload
{
    private const int Holders = 6;
    private List<Member> _holders = [];
    private Func<Task> _endWatch = null!;
    private long _written;
    private long _lastWriter;

    /// <summary>Gets the number of acquisitions.</summary>
    public int Count => TokensOf(DrillEventKind.LockAcquired).Count();

    /// <summary>Pauses a holder before its write until a successor has written. The store must reject the late write.</summary>
    public async Task PauseBeforeWriteAsync(DrillRun run)
    {
        var victim = run.Pick(_holders);
        var gate = LockLoad.GateOf(victim.Plan);
        var deferrals = victim.Events(DrillEventKind.WriteDeferred, run.Round.Injected);
        await File.WriteAllTextAsync(gate, "", run.Stop);
        await run.UntilAsync(() => deferrals.Any(), $"{victim} holds the lock");
        var token = deferrals.Single().Numbers[0];

        await Fault.InjectAsync(run, AwaitSuccessorAsync, (Inject.Pause, victim));

        await run.UntilAsync(
            () => Reports(DrillEventKind.WriteFenced) || Reports(DrillEventKind.Write), $"the write of {victim} is answered");
        Require.That(!Reports(DrillEventKind.Write), $"the store accepted the write of holder {token} after its successor's");

        async Task AwaitSuccessorAsync(DrillRun _)
        {
            await run.UntilAsync(() => TokensOf(DrillEventKind.Write).Any(later => later > token), "the next holder writes");
            File.Delete(gate);
        }

        bool Reports(DrillEventKind kind) => TokensOf(kind).Contains(token);
    }

    public override async Task StartAsync()
    {
        var doozer = Run.Own(Cluster.ConnectClient());
        var from = (await doozer.NopAsync(Run.Stop)).Next;
        _endWatch = Run.RunInBackground(stop => WatchAsync(doozer, from, stop));
        _holders = [.. Enumerable.Range(0, Holders)
            .Select(_ => Cluster.AddClient(plan => plan with { Loads = Loads.Lock, LeaseSeconds = leaseSeconds }))];
        _holders.ForEach(holder => holder.Start());
        await Run.UntilAsync(() => Count > 0, "a process acquires the lock");
    }

    public override async Task CheckRoundAsync()
    {
        var before = Count;
        await Run.UntilAsync(() => Count > before, "a process acquires the lock");
        Run.Print($"  {Count} holders so far, {RequireOneAtATime()} handovers in order");
    }

    public override async Task<string> FinishAsync()
    {
        await Run.UntilAsync(() => RequireOneAtATime() > 0, "an undisturbed holder hands the lock over");
        var latest = TokensOf(DrillEventKind.LockAcquired).Max();
        await Run.UntilAsync(() => Volatile.Read(ref _lastWriter) > latest, "the watch has checked the writes of all holders");
        await _endWatch();
        return $"{Count} holders, {RequireOneAtATime()} handovers in order, {_written} writes in the order of their tokens, "
            + $"{TokensOf(DrillEventKind.WriteFenced).Count()} late writes rejected";
    }

    private IEnumerable<long> TokensOf(DrillEventKind kind) =>
        _holders.SelectMany(holder => holder.Events(kind)).Select(happened => happened.Numbers[0]);

    /// <summary>Checks that two holders overlap only if the first was stopped and could not notice its loss.</summary>
    /// <returns>The number of handovers checked.</returns>
    private int RequireOneAtATime()
    {
        var ends = _holders.SelectMany(holder => holder.Events(DrillEventKind.LockLost))
            .ToLookup(end => end.Numbers[0], end => end.Time);
        var holds = (
            from holder in _holders
            from held in holder.Events(DrillEventKind.LockAcquired)
            orderby held.Numbers[0]
            select (By: holder, Token: held.Numbers[0], held.Time)).ToList();
        var handovers = 0;
        foreach (var (first, next) in holds.Zip(holds.Skip(1)).Where(pair => ends.Contains(pair.First.Token)))
        {
            // The interval ends at the release or the loss, whichever came first.
            var until = ends[first.Token].Min();
            if (Run.Rounds.Exists(round => round.Affects(first.By, first.Time, until)))
            {
                continue;
            }

            handovers++;
            if (next.Time < until)
            {
                var overlap = DrillRun.Format(Stopwatch.GetElapsedTime(next.Time, until));
                throw new DrillFailure($"token {next.Token} was held {overlap} before token {first.Token} was released");
            }
        }

        return handovers;
    }

    private async Task WatchAsync(DoozerClient doozer, Revision from, CancellationToken stop)
    {
        await foreach (var change in doozer.WatchAsync(LockLoad.Written, from, stop))
        {
            var token = BitConverter.ToInt64(change.Value.Span);
            Require.That(token > _lastWriter, $"the store accepted a write of holder {token} after one of {_lastWriter}");
            Volatile.Write(ref _lastWriter, token);
            _written++;
        }
    }
}
