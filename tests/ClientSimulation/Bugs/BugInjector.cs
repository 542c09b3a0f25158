using System.Runtime.CompilerServices;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Injects a bug into one shipping client by altering its dependencies: its options, its clocks, its requests and its jobs'
/// delegates. Without a bug, each method returns its argument.
/// </summary>
internal sealed class BugInjector(InjectedBug bug)
{
    private readonly Dictionary<long, int> _arrivedPages = [];
    private int _streams;

    /// <summary>Returns the scenario that exposes a bug.</summary>
    public static ScenarioName ScenarioOf(InjectedBug bug) => bug switch
    {
        InjectedBug.LeaseCountedFromReply or InjectedBug.LeaseTtlOverestimated => ScenarioName.PartitionedHolder,
        InjectedBug.WatchResumesOneRevisionLate or InjectedBug.ProbeTimeoutUncapped => ScenarioName.LostProbe,
        InjectedBug.MissedDueTimesDropped or InjectedBug.ClaimNotRenewed or InjectedBug.StoreTimeOverestimated =>
            ScenarioName.JobFailover,
        InjectedBug.DeadlineNeverExpires or InjectedBug.ClosedConnectionNotReported or InjectedBug.SentWriteReportedAsUnsent
            or InjectedBug.ClusterIdIgnored => ScenarioName.Connection,
        InjectedBug.PushedPagesIgnored => ScenarioName.BusyWatch,
        InjectedBug.PageNumbersIgnored or InjectedBug.PageCountIgnored => ScenarioName.UnreliablePush,
        InjectedBug.RoutesNeverSpread => ScenarioName.PinnedRoutes,
        InjectedBug.ProbeNeedsNoMajority => ScenarioName.Minority,
        InjectedBug.RetriesUnlimited => ScenarioName.SlowLink,
        InjectedBug.RetryNotDelayed or InjectedBug.RetryNotStored or InjectedBug.CancellationIgnored => ScenarioName.JobRetry,
        InjectedBug.ItemTakenUnconditionally or InjectedBug.AdditionRepeated => ScenarioName.Recipes,
        InjectedBug.OwnEntryNotVerified or InjectedBug.BarrierIgnoresLostLease or InjectedBug.PausedRunNotRepeated =>
            ScenarioName.Operator,
        InjectedBug.OnlyNearestPredecessorWatched or InjectedBug.PredecessorNotCounted => ScenarioName.Semaphore,
        InjectedBug.CommandRepeatsItsWrite or InjectedBug.QuorumCheckIsLocal or InjectedBug.PollSkipsARevision =>
            ScenarioName.Commands,
        _ => ScenarioName.Mixed,
    };

    public DoozerClientOptions Apply(DoozerClientOptions options)
    {
        if (bug == InjectedBug.ProbeTimeoutUncapped)
        {
            // The attempt timeout is the probe timeout's cap.
            options.AttemptTimeout = TimeSpan.FromHours(1);
        }

        return options;
    }

    public DoozerClient Apply(DoozerClient client)
    {
        if (bug == InjectedBug.LeaseCountedFromReply)
        {
            // With this clock, no time elapses between a request and its reply. The client's other components already have the
            // correct clock, so only its leases receive this one.
            ClockOf(client) = new ScaledClock(ClockOf(client), 1e-9);
        }

        return client;
    }

    public TimeProvider ApplyToJobClock(TimeProvider clock) =>
        bug == InjectedBug.StoreTimeOverestimated ? new ScaledClock(clock, 1.01) : clock;

    public TimeProvider ApplyToCallClock(TimeProvider clock) =>
        bug == InjectedBug.DeadlineNeverExpires ? new ScaledClock(clock, 1e-9) : clock;

    public ScheduledJob Apply(ScheduledJob job) => bug switch
    {
        InjectedBug.RunNotAwaited => job with
        {
            RunAsync = (run, token) => Task.WhenAny(job.RunAsync(run, token), Task.CompletedTask),
        },
        InjectedBug.CanceledRunRecordedAsEnded => job with { RunAsync = (run, token) => Task.WhenAny(job.RunAsync(run, token)) },
        InjectedBug.RetryNotDelayed => job with { Retries = job.Retries with { FirstDelay = TimeSpan.Zero } },
        InjectedBug.RetryNotStored => job with { Retries = default },
        InjectedBug.CancellationIgnored => job with { RunAsync = (run, _) => job.RunAsync(run, CancellationToken.None) },
        _ => job,
    };

    public WriteRequest Apply(WriteRequest request) => (bug, request.Transaction) switch
    {
        (InjectedBug.FencingConditionOmitted, { Then: [{ Path: LockCheck.Guarded }] } transaction) =>
            request with { Transaction = transaction with { If = [] } },
        (InjectedBug.LeaseTtlOverestimated, var transaction) =>
            request with { Transaction = transaction with { Then = [.. transaction.Then.Select(HalveTtl)] } },
        (InjectedBug.MissedDueTimesDropped, var transaction) =>
            request with { Transaction = transaction with { Then = [.. transaction.Then.Select(DropMissedDueTimes)] } },
        (InjectedBug.ItemTakenUnconditionally, { If: [var item] } transaction)
            when item.Path.StartsWith(RecipeCheck.Backlog, StringComparison.Ordinal) =>
            request with { Transaction = transaction with { If = [] } },
        (InjectedBug.AdditionRepeated, { Then: [{ Kind: WriteKind.Add }] }) => request with { Id = default },

        // The claim then requires that the state is missing, so it always fails.
        (InjectedBug.PausedRunNotRepeated, { Then: [_, _, var state] } transaction)
            when JobState.Parse(state.Value.Span) is { IsPaused: true, Turn.Attempt: > 1 } =>
            request with { Transaction = transaction with { If = [transaction.If[1] with { Path = state.Path }] } },
        _ => request,
    };

    // The workload of this bug's scenario reads files, so only probes ask for the store's position.
    public DoozerRead ApplyToPosition(DoozerRead read) =>
        bug == InjectedBug.ProbeNeedsNoMajority && read.Consistency == ReadConsistency.Linearizable ? DoozerRead.Local : read;

    public ListReply Apply(ListReply reply) => bug switch
    {
        InjectedBug.OwnEntryNotVerified => reply with { BeforeExists = true },
        InjectedBug.OnlyNearestPredecessorWatched => reply with { Names = [.. reply.Names.Select(_ => reply.Names[0])] },
        InjectedBug.PredecessorNotCounted => reply with { Names = [.. reply.Names.Skip(1)] },
        _ => reply,
    };

    public IDoozerLease Apply(IDoozerLease lease) => bug == InjectedBug.BarrierIgnoresLostLease ? new SilentLease(lease) : lease;

    public LeaseRequest Apply(LeaseRequest request) =>
        bug == InjectedBug.ClaimNotRenewed ? request with { Prolong = false } : request;

    // At the start of the history, an earlier revision would cause a rejection instead of a duplicate.
    public WatchRequest Apply(WatchRequest request, Revision oldest) =>
        bug == InjectedBug.WatchResumesOneRevisionEarly && WatchUser.Globs.Contains(request.Glob) && request.From > oldest
            ? request with { From = new(request.From.Value - 1) }
            : request;

    public WatchStreamReply Apply(WatchStreamReply reply) => bug switch
    {
        InjectedBug.PageEndsTransaction => reply with { CompleteThrough = new(reply.Next.Value - 1) },
        InjectedBug.PageCountIgnored => reply with { Pushed = 0 },
        _ => reply,
    };

    public WatchStreamReply ApplyOnArrival(long request, WatchStreamReply page)
    {
        if (bug != InjectedBug.PageNumbersIgnored)
        {
            return Apply(page) with { Pushed = page.Pushed };
        }

        var number = _arrivedPages.GetValueOrDefault(request);
        _arrivedPages[request] = number + 1;
        return page with { Pushed = number };
    }

    public Action<WatchStreamReply> Apply(Action<WatchStreamReply> onPushed) => page =>
    {
        if (bug != InjectedBug.PushedPagesIgnored)
        {
            onPushed(page);
        }
    };

    public WatchStreamChange Apply(WatchStreamChange change)
    {
        if (bug != InjectedBug.WatchResumesOneRevisionLate || change.Number != 1)
        {
            return change;
        }

        _streams++;
        return _streams == 1 ? change : change with { Added = [.. change.Added.Select(SkipRevision)] };
    }

    // Locks and jobs use watches too. Theirs are left alone, so that the bug concerns only the watch check.
    private static WatchedGlob SkipRevision(WatchedGlob added) =>
        WatchUser.Globs.Contains(added.Glob) ? added with { From = added.From.Next } : added;

    private static DoozerWrite HalveTtl(DoozerWrite write) =>
        LeaseId.TryParsePath(write.Path, out _) && LeaseFile.TryReadTime(write.Value.Span, out var ttlMs)
            ? write with { Value = LeaseFile.Format(TimeSpan.FromMilliseconds(ttlMs / 2), LeaseFile.ReadOwner(write.Value.Span)) }
            : write;

    private static DoozerWrite DropMissedDueTimes(DoozerWrite write)
    {
        if (JobFiles.Find(write.Path) is not (_, IsState: true)
            || JobState.Parse(write.Value.Span) is not { Turn: { } turn } state)
        {
            return write;
        }

        return write with { Value = (state with { Turn = turn with { First = turn.Due, Count = 1 } }).Format() };
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_time")]
    private static extern ref TimeProvider ClockOf(DoozerClient client);

    private sealed class SilentLease(IDoozerLease lease) : IDoozerLease
    {
        public LeaseId Id => lease.Id;

        public CancellationToken Lost => CancellationToken.None;

        public ValueTask DisposeAsync() => lease.DisposeAsync();
    }

    /// <summary>Multiplies the elapsed times that a clock measures. Its timers are unchanged.</summary>
    private sealed class ScaledClock(TimeProvider clock, double factor) : TimeProvider
    {
        public override long TimestampFrequency => (long)(clock.TimestampFrequency / factor);

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            clock.CreateTimer(callback, state, dueTime, period);
    }
}
