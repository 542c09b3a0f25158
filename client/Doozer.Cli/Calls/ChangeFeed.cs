using Orleans.Doozer;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// Follows the changes of a glob with the client's long poll. The client's own watch would outlast any outage, whereas a command
/// leaves a partitioned node, and fails if no other serves.
/// </summary>
/// <param name="session">The session.</param>
/// <param name="glob">The files to follow.</param>
/// <param name="next">The first revision to report.</param>
internal sealed class ChangeFeed(Session session, string glob, long next)
{
    private const int MaxChangesPerPoll = 1_000;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Waits for the next changes, and returns at least one.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="limit">The number of changes to ask for.</param>
    internal async Task<DoozerEvent[]> ReadAsync(CancellationToken cancellationToken, int limit = MaxChangesPerPoll)
    {
        while (true)
        {
            if (await PollAsync(QuorumCheck.Interval, limit, cancellationToken) is { Events: [_, ..] changes })
            {
                session.Quorum.Reset();
                return changes;
            }

            if (!await session.Quorum.MayWaitAsync(cancellationToken))
            {
                throw QuorumCheck.CreateError();
            }
        }
    }

    /// <summary>
    /// Returns the changes that a wait has missed when its timeout expires. Only a quorum can confirm that there are none.
    /// </summary>
    /// <exception cref="CommandException">No quorum answers promptly.</exception>
    internal async Task<DoozerEvent[]> CatchUpAsync(TimeProvider time, int limit = MaxChangesPerPoll)
    {
        using var deadline = new CancellationTokenSource(CatchUpTimeout, time);
        try
        {
            // The original Doozer has neither a linearizable read nor a poll that returns at once.
            if (await session.TryGetReportAsync(deadline.Token) is null)
            {
                return [];
            }

            if (!await session.Quorum.HasQuorumAsync(deadline.Token))
            {
                throw QuorumCheck.CreateError();
            }

            // An empty page can end before the node's revision, at a purged change or after a long scan.
            WatchReply page;
            do
            {
                page = await PollAsync(TimeSpan.Zero, limit, deadline.Token);
            }
            while (page.Events is [] && page.Next <= page.Status.Revision);

            return page.Events;
        }
        catch (OperationCanceledException)
        {
            throw QuorumCheck.CreateError();
        }
    }

    private async Task<WatchReply> PollAsync(TimeSpan wait, int limit, CancellationToken cancellationToken)
    {
        WatchReply page = await session.Channel.Wait(new(glob, new(next), wait, limit), cancellationToken);
        next = page.Next.Value;
        return page;
    }
}
