using Orleans.Doozer.Consensus;
using Orleans.Doozer.Linearizability;

namespace Orleans.Doozer.Simulation;

/// <summary>The result of a run.</summary>
internal sealed record SimResult(
    ulong Seed, SimOptions Options, ulong Hash, long Events, long Slots, long Writes, string? Check, string? Failure,
    IReadOnlyList<string> LastEvents)
{
    /// <summary>Gets the number of votes that were moved.</summary>
    public int Moves { get; init; }

    /// <summary>Gets the number of votes that left a node after it had begun to stop.</summary>
    public int Handovers { get; init; }

    /// <summary>Gets the number of leadership transfers that were offered.</summary>
    public int Transfers { get; init; }

    /// <summary>Gets the number of snapshots that were requested to repair a disk.</summary>
    public int Repairs { get; init; }

    /// <summary>Gets why the linearizability search reached no verdict, or null if it reached one or did not run.</summary>
    public string? Undecided { get; init; }
}

/// <summary>One run: it injects faults and checks safety, then heals everything and checks liveness.</summary>
internal static class SimRun
{
    private const long LivenessUs = 60_000_000;

    // A run has at most a few hundred operations per file and examines a few thousand candidates. This limit takes 0.1 s.
    private const long HistoryLimit = 500_000;

    public static SimResult Run(
        ulong seed, InjectedBug bug = InjectedBug.None, bool verbose = false, bool onlyHistory = false,
        SimOptions? options = null, long historyLimit = HistoryLimit)
    {
        // Random options rarely produce the conditions in which these bugs have an effect.
        options ??= bug switch
        {
            InjectedBug.HeartbeatIntervalNotAnnounced => SimOptions.IdleCluster,
            InjectedBug.LeaseCountedFromReply => SimOptions.UnreliableTenants,
            >= InjectedBug.ChecksumsIgnored and <= InjectedBug.DamageNotReported => SimOptions.DamagedDisks,
            InjectedBug.PolicyDiffersByNode => SimOptions.Rebalancing,
            >= InjectedBug.SendQueueNotCounted and <= InjectedBug.StalledConnectionKept =>
                SimOptions.DrawLimitedResources(new(seed)),
            InjectedBug.MemoryNodeLooksDurable or InjectedBug.ZeroTimeoutHandsOver => SimOptions.DrawGracefulStops(new(seed)),
            _ => null,
        };
        World? world = null;
        var clients = new List<Client>();
        SimFailure? failure = null;
        string? undecided = null;
        try
        {
            world = new World(seed, bug, verbose, options) { OnlyHistory = onlyHistory };
            RunPhases(world, clients);
            var history = world.History.Check(historyLimit);
            SimFailure.Require(history.Verdict != Verdict.Violated, "linearizability", $"{history.Explanation}");
            undecided = history.Verdict == Verdict.Undecided ? history.Explanation : null;
        }
        catch (SimFailure problem)
        {
            failure = problem;
        }
        catch (InvariantViolationException problem)
        {
            failure = new SimFailure("invariant", problem.ToString());
        }
        catch (ForgottenVotesException problem)
        {
            failure = new SimFailure("forgotten votes", problem.ToString());
        }

        return new(
            seed, world?.Options ?? new(), world?.Trace.Hash ?? 0, world?.Queue.Executed ?? 0, world?.Checker.Applied.Value ?? 0,
            clients.Sum(client => client.Done), failure?.Check, failure?.Message,
            failure is null ? [] : [.. world?.Trace.Last() ?? []])
        {
            Moves = world?.Checker.Rebalancing.Moves ?? 0,
            Handovers = world?.Checker.Assignments.Handovers ?? 0,
            Transfers = world?.Checker.Rebalancing.Offers ?? 0,
            Repairs = world?.Checker.Repairs ?? 0,
            Undecided = undecided,
        };
    }

    private static void RunPhases(World world, List<Client> clients)
    {
        for (var i = 0; i < world.Options.Spares; i++)
        {
            world.AddSpare();
        }

        for (var i = 0; i < world.Options.MemorySpares; i++)
        {
            world.AddSpare(isInMemory: true);
        }

        for (var i = 0; i < world.Options.Standbys; i++)
        {
            world.AddSpare(isStandby: true);
        }

        for (var i = 0; i < world.Options.Clients; i++)
        {
            clients.Add(new Client(world, world.Fork()));
        }

        var readers = new List<Reader>();
        for (var i = 0; i < world.Options.Readers; i++)
        {
            readers.Add(new Reader(world, world.Fork()));
        }

        var committers = new List<Committer>();
        for (var i = 0; i < world.Options.Committers; i++)
        {
            committers.Add(new Committer(world, world.Fork()));
        }

        for (var i = 0; i < world.Options.Tenants; i++)
        {
            _ = new Tenant(world, world.Fork(), i);
        }

        _ = new Watcher(world, world.Fork());
        _ = new Watcher(world, world.Fork());
        var @operator = new Operator(world, world.Fork());
        var nemesis = new Nemesis(world, world.Fork(), @operator);
        var mistakes = world.Options.Mistakes ? new Mistakes(world, world.Fork(), @operator) : null;
        var faulty = world.Options.HasFaultyMember ? new FaultyMember(world, world.Fork()) : null;
        var bulk = world.Options.HasLimitedResources ? new BulkWriter(world, world.Fork()) : null;
        var expirer = world.HasExpiringFiles ? new Expirer(world, world.Fork()) : null;
        if (world.HasPurges)
        {
            new Purger(world, world.Fork()).Start();
        }

        world.Queue.RunUntil(world.Options.DurationUs);
        world.Trace.Add("heal", 0);
        nemesis.Heal();
        @operator.Stopped = true;
        mistakes?.Stopped = true;
        faulty?.Stopped = true;
        expirer?.Stopped = true;
        clients.ForEach(client => client.Stopped = true);
        readers.ForEach(reader => reader.Stopped = true);
        committers.ForEach(committer => committer.Stopped = true);
        if (bulk is not null)
        {
            new CatchUpTrial(world, world.Fork()).Run();
            new LinkTrials(world, world.Fork()).Run(bulk);
        }

        new Liveness(world, @operator, expirer).Check(LivenessUs);
    }
}
