using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Server;

/// <summary>
/// Stops a running node with a damaged journal once it may replace itself, and reports the damaged copy of a node that has.
/// </summary>
internal sealed class DamageMonitor(
    NodePlan plan, NodeSettings settings, DataDirectory? directory, IJournal journal, NodeFault fault)
{
    private static readonly TimeSpan ReminderInterval = TimeSpan.FromHours(1);

    // A peer that lost its files at the same moment needs a second to notice it, and must not be counted.
    private static readonly TimeSpan PeerDetectionTime = TimeSpan.FromSeconds(2);

    private volatile string? _obstacle;

    /// <summary>Lists the notices for the operator.</summary>
    public IEnumerable<string> ListNotices()
    {
        if (directory is { HasDamagedCopy: true })
        {
            yield return $"{settings.Name} has replaced itself after disk damage. Check its disk. Once 'doozer status' shows "
                + $"all voters healthy, delete '{DamagedCopy.PathIn(directory.Path)}', as 'doozerd delete-damaged-copy' does; "
                + "until then, the node does not replace itself again.";
        }

        if (plan.ReplacesDamaged && directory?.IdentityFileError is { } error)
        {
            yield return $"{settings.Name} could not write {IdentityFile.Name}, which it needs to replace itself: {error} "
                + "Correct that, and restart it.";
        }

        if (journal.IsDamaged && _obstacle is { } obstacle)
        {
            yield return obstacle;
        }
    }

    public async Task RemindAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            foreach (var notice in ListNotices())
            {
                plan.Warn(notice);
            }

            await Task.Delay(ReminderInterval, cancellationToken);
        }
    }

    public async Task WatchAsync(CancellationToken cancellationToken)
    {
        while (plan.ReplacesDamaged && directory is not null && fault.Reason is null)
        {
            await Task.Delay(ReplacementSurvey.Interval, cancellationToken);
            if (journal.IsDamaged && directory.ClusterId is { } cluster)
            {
                await Task.Delay(PeerDetectionTime, cancellationToken);
                var identity = new IdentityFile(directory.Node, cluster, "The journal was damaged while the node was running.");
                Apply(await ReplacementSurvey.DecideAsync(plan, settings, identity, cancellationToken), identity);
            }
        }
    }

    private void Apply(ReplacementDecision decision, IdentityFile identity)
    {
        if (!journal.IsDamaged)
        {
            // A verification has succeeded during the survey.
            return;
        }

        if (decision.Step != ReplacementStep.Replace)
        {
            ReportObstacle(decision.Reason);
            return;
        }

        try
        {
            identity.Write(directory!.Path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JournalException)
        {
            ReportObstacle($"it cannot record the decision: {error.Message.TrimEnd('.')}");
            return;
        }

        var message = $"The journal in '{directory.Path}' is damaged. The node replaces itself at its next start, because "
            + $"{decision.Reason}.";
        plan.Warn(message);
        fault.Report(new JournalException(message) { Cause = JournalFailure.Damage });
    }

    private void ReportObstacle(string reason)
    {
        var notice = $"{settings.Name} has a damaged journal, and does not replace itself now, because {reason}.";
        if (notice != _obstacle)
        {
            _obstacle = notice;
            plan.Warn(notice);
        }
    }
}
