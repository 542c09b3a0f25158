using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>Follows the changes of a glob with long polls. It leaves a partitioned node, and fails if no other serves.</summary>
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
    internal async Task<IReadOnlyList<FileChange>> ReadAsync(CancellationToken cancellationToken, int limit = MaxChangesPerPoll)
    {
        while (true)
        {
            if (await PollAsync(QuorumCheck.Interval, limit, cancellationToken) is [_, ..] changes)
            {
                session.Quorum.Reset();
                return changes;
            }

            await session.Quorum.CheckAsync(cancellationToken);
        }
    }

    /// <summary>
    /// Returns the changes that a wait has missed when its timeout expires. Only a quorum can confirm that there are none.
    /// </summary>
    /// <exception cref="CommandException">No quorum answers promptly.</exception>
    internal async Task<IReadOnlyList<FileChange>> CatchUpAsync(TimeProvider time, int limit = MaxChangesPerPoll)
    {
        using var deadline = new CancellationTokenSource(CatchUpTimeout, time);
        try
        {
            // The original Doozer has neither a linearizable read nor a poll that returns at once.
            if (await session.TryGetReportAsync(deadline.Token) is null)
            {
                return [];
            }

            return await session.Quorum.HasQuorumAsync(deadline.Token)
                ? await PollAsync(TimeSpan.Zero, limit, deadline.Token)
                : throw QuorumCheck.CreateError();
        }
        catch (OperationCanceledException)
        {
            throw QuorumCheck.CreateError();
        }
    }

    private async Task<IReadOnlyList<FileChange>> PollAsync(TimeSpan wait, int limit, CancellationToken cancellationToken)
    {
        var call = new FollowCall
        {
            Alone = new() { Glob = glob, From = next },
            WaitMs = (int)wait.TotalMilliseconds,
            Limit = limit,
        };
        var request = new Request { Verb = DoozerVerb.Follow, Rev = next, Value = call.ToByteString() };
        FollowAnswer answer = FollowAnswer.Parser.ParseFrom((await session.ReadAsync(request, cancellationToken)).Value);
        next = answer.Next;
        return answer.Changes;
    }
}
