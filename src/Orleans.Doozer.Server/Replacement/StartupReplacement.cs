using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>Moves the damaged journal of a starting node aside, once the cluster has shown that it does not need it.</summary>
internal sealed class StartupReplacement(NodePlan plan, NodeSettings settings, ViewerNode viewer)
{
    // One survey could fail merely because it meets an election.
    private const int AttemptsForRecord = 3;

    /// <summary>Opens the node's identity, or returns null and the damage if the node cannot trust its disk.</summary>
    /// <exception cref="JournalException">The directory cannot be used for another reason.</exception>
    public static NodeIdentity? TryOpen(DoozerOptions options, out string damage)
    {
        damage = "";
        if (options is { InMemory: false, DataDirectory: { } directory } && !DamagedCopy.IsMoving(directory)
            && IdentityFile.Read(directory) is { Damage.Length: > 0 } recorded)
        {
            damage = recorded.Damage;
            return null;
        }

        try
        {
            var identity = NodeIdentity.Open(options);
            if (identity.Directory?.Fence is not { } fence)
            {
                return identity;
            }

            identity.Dispose();
            damage = fence;
        }
        catch (JournalException error) when (error.Cause == JournalFailure.Damage)
        {
            damage = error.Message;
        }

        return null;
    }

    /// <summary>
    /// Waits for the confirmation, moves the files, and opens the directory. If the rules refuse, it moves nothing, and the
    /// result is the same as without the option.
    /// </summary>
    /// <remarks>
    /// A recorded decision is confirmed again, because other disks may have failed since the node exited. If that fails, the
    /// record is withdrawn: the journal may pass its verification, and the cluster now needs this vote.
    /// </remarks>
    public async Task<NodeIdentity> RunAsync(string damage, CancellationToken cancellationToken)
    {
        // The web port answers the liveness probe of a waiting node.
        await using var web = await WebUi.StartUnlessOpenAsync(plan, settings, viewer);
        var options = new DoozerOptions { DataDirectory = settings.DataDirectory };
        while (await DecideAndMoveAsync(damage, cancellationToken) == ReplacementStep.Wait)
        {
            if (TryOpen(options, out damage) is { } intact)
            {
                return intact;
            }
        }

        return NodeIdentity.Open(options);
    }

    private async Task<ReplacementStep> DecideAndMoveAsync(string damage, CancellationToken cancellationToken)
    {
        var directory = Path.GetFullPath(settings.DataDirectory!);
        plan.Warn($"this node cannot trust its disk, and checks whether it may replace itself. The error was: {damage}");
        try
        {
            using var directoryLock = DirectoryLock.Acquire(directory);
            var identity = IdentityFile.Read(directory);
            var decision = await WaitForDecisionAsync(identity, cancellationToken);
            switch (decision.Step)
            {
                case ReplacementStep.Replace:
                    DamagedCopy.Move(directory);
                    plan.Warn($"this node joins as a new node, because {decision.Reason}");
                    break;
                case ReplacementStep.Wait:
                    (identity! with { Damage = "" }).Write(directory);
                    plan.Warn($"this node verifies its journal again, because {decision.Reason}");
                    break;
                default:
                    plan.Warn($"this node does not replace itself, because {decision.Reason}");
                    break;
            }

            return decision.Step;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw JournalErrors.From(error, directory);
        }
    }

    private async Task<ReplacementDecision> WaitForDecisionAsync(IdentityFile? identity, CancellationToken cancellationToken)
    {
        const string Waits = "its journal is damaged, and it cannot replace itself yet";
        var startup = StartupReporter.CreateStartupState(
            settings, identity?.Node ?? default, () => identity?.ClusterId, () => false, Waits);
        await using var clients = new ClientListener(settings, plan.Logging);
        await using var reporter = new StartupReporter(settings, startup, clients, viewer, TimeProvider.System, plan.Warn);
        for (long attempt = 1; ; attempt++)
        {
            var decision = await ReplacementSurvey.DecideAsync(plan, settings, identity, cancellationToken);
            var isRecordExpired = identity is { Damage.Length: > 0 } && attempt >= AttemptsForRecord;
            if (decision.Step != ReplacementStep.Wait || isRecordExpired)
            {
                return decision;
            }

            var reason = $"{Waits}, because {decision.Reason}. Keep its data directory, and start the other voters. "
                + "If most of them are damaged, stop all nodes and run 'doozerd recover'";
            if (reason != startup.WaitReason)
            {
                startup.WaitReason = reason;
                viewer.Explain(reason);
                plan.Warn($"this node is waiting: {reason}");
            }

            await Task.Delay(ReplacementSurvey.Interval, cancellationToken);
        }
    }
}
