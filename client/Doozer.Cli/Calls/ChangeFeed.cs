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

    /// <summary>Waits for the next changes, and returns at least one.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="limit">The number of changes to ask for.</param>
    internal async Task<IReadOnlyList<FileChange>> ReadAsync(CancellationToken cancellationToken, int limit = MaxChangesPerPoll)
    {
        while (true)
        {
            var call = new FollowCall
            {
                Alone = new() { Glob = glob, From = next },
                WaitMs = (int)QuorumCheck.Interval.TotalMilliseconds,
                Limit = limit,
            };
            var request = new Request { Verb = DoozerVerb.Follow, Rev = next, Value = call.ToByteString() };
            FollowAnswer answer = FollowAnswer.Parser.ParseFrom((await session.ReadAsync(request, cancellationToken)).Value);
            next = answer.Next;
            if (answer.Changes.Count > 0)
            {
                session.Quorum.Reset();
                return answer.Changes;
            }

            await session.Quorum.CheckAsync(cancellationToken);
        }
    }
}
