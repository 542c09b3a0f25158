using System.Globalization;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Waits for a change of the voters, which is committed immediately but takes effect at a later log slot.</summary>
internal sealed class MemberWait(ClusterSurvey survey, CliConsole console, TimeSpan timeout)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan NoticeInterval = TimeSpan.FromSeconds(2);

    private readonly long started = console.Time.GetTimestamp();
    private TimeSpan lastReported;

    private TimeSpan Elapsed => console.Time.GetElapsedTime(started);

    /// <summary>Waits until the node has started or stopped voting, following the change at the given revision.</summary>
    /// <exception cref="CommandException">The wait timed out with the change still stored, or it was reverted.</exception>
    internal Task<ClusterState> UntilAsync(string id, bool votes, long revision, CancellationToken cancellationToken)
    {
        return UntilAsync(IsInForce, cancellationToken);

        bool IsInForce(ClusterState state)
        {
            bool isUndone = state.SlotsRevision >= revision && state.Slots.Any(slot => slot.Holder == id) != votes;
            if (isUndone)
            {
                throw new CommandException(votes
                    ? $"node {state.Short(id)} lost its slot again before the change took effect; check 'doozer members'"
                    : $"the cluster gave node {state.Short(id)} a slot again, because its version does not support the "
                        + "'standby' file; stop the node first, then remove it");
            }

            return state.LeaderAnswers && state.Voters.Contains(id) == votes;
        }
    }

    internal async Task<ClusterState> UntilAsync(Func<ClusterState, bool> isDone, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                ClusterState state = await survey.RefreshAsync(cancellationToken);
                if (isDone(state))
                {
                    return state;
                }

                if (Elapsed >= timeout)
                {
                    throw new CommandException(string.Create(
                        CultureInfo.InvariantCulture,
                        $"the change is stored, but did not take effect within {timeout.TotalSeconds:0.###} s ({state.Summary}); "
                            + $"check 'doozer status'"));
                }

                ReportProgress(state);
                await console.DelayAsync(Interval, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new CommandException("interrupted; the change is stored and will still take effect; check 'doozer status'");
        }
    }

    private void ReportProgress(ClusterState state)
    {
        if (Elapsed - lastReported >= NoticeInterval)
        {
            lastReported = Elapsed;
            console.WriteError($"doozer: waiting for the change to take effect; voters now: "
                + $"{string.Join(", ", state.Voters.Select(state.Short))}; {state.Summary}");
        }
    }
}
