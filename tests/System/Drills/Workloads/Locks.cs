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

    /// <summary>Gets the number of acquisitions.</summary>
    public int Count => _holders.Sum(holder => holder.Events(DrillEventKind.LockAcquired).Count());

    public override Task StartAsync()
    {
        var doozer = Run.Own(Cluster.ConnectClient());
        _endWatch = Run.RunInBackground(stop => WatchAsync(doozer, stop));
        _holders = [.. Enumerable.Range(0, Holders)
            .Select(_ => Cluster.AddClient(plan => plan with { Loads = Loads.Lock, LeaseSeconds = leaseSeconds }))];
        _holders.ForEach(holder => holder.Start());
        return Task.CompletedTask;
    }

    public override async Task CheckRoundAsync()
    {
        var before = Count;
        await Run.UntilAsync(() => Count > before, "a process acquires the lock");
        Run.Print($"  {Count} holders so far, {RequireOneAtATime()} handovers in order");
    }

    public override async Task<string> FinishAsync()
    {
        await _endWatch();
        return $"{Count} holders, {RequireOneAtATime()} handovers in order, {_written} writes in the order of their tokens";
    }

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

    private async Task WatchAsync(DoozerClient doozer, CancellationToken stop)
    {
        var last = 0L;
        await foreach (var change in doozer.WatchAsync(LockLoad.Written, cancellationToken: stop))
        {
            var token = BitConverter.ToInt64(change.Value.Span);
            Require.That(token > last, $"the store accepted a write of holder {token} after one of {last}");
            last = token;
            _written++;
        }
    }
}
