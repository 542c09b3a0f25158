using System.ComponentModel;
using System.Text.Json;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>An acceptor's decision: the reply, and the votes that must be durable before it is sent.</summary>
/// <param name="Reply">The reply to send.</param>
/// <param name="Votes">The resulting votes; the same instance as before if there is nothing to save.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RegisterDecision(RegisterReply Reply, RegisterVotes Votes);

/// <summary>
/// The acceptor rules of the register, as a pure function from votes and a request to votes and a reply. The caller saves the
/// votes, sends the reply, and only then handles the next request. If the save fails, it keeps the old votes and sends nothing.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RegisterAcceptor
{
    /// <summary>Handles one request whose sender claims to belong to cluster <paramref name="clusterId"/>.</summary>
    public static RegisterDecision Decide(RegisterVotes votes, string clusterId, RegisterRequest request)
    {
        // A node without a cluster cannot vote, and a vote in another cluster's round would merge two histories.
        if (votes.ClusterId.Length == 0)
        {
            return new RegisterDecision(new RejectedReply($"node {votes.Node} has not joined a cluster yet"), votes);
        }

        if (!string.Equals(votes.ClusterId, clusterId, StringComparison.Ordinal))
        {
            var reason = $"node {votes.Node} belongs to cluster {votes.ClusterId} ('{votes.ClusterName}'), "
                + $"not to cluster {clusterId}";
            return new RegisterDecision(new RejectedReply(reason), votes);
        }

        return request switch
        {
            PrepareRequest prepare => Prepare(votes, prepare.Ballot),
            AcceptRequest accept => Accept(votes, accept),
            QueryRequest query => new(new HoldingReply(query.Id, votes.AcceptedBallot, votes.Accepted), votes),
            _ => throw new InvariantViolationException($"an acceptor knows no {request.GetType().Name}"),
        };
    }

    private static RegisterDecision Prepare(RegisterVotes votes, Ballot ballot)
    {
        // The proposer of the higher ballot may already rely on this acceptor accepting nothing below it.
        if (ballot < votes.Promised)
        {
            return new RegisterDecision(new RefusedReply(ballot, votes.Promised), votes);
        }

        // A repeated ballot gets the same reply without a write, because the network may duplicate messages.
        var after = ballot == votes.Promised ? votes : votes with { Promised = ballot };
        return new RegisterDecision(new PromiseReply(ballot, after.AcceptedBallot, after.Accepted), after);
    }

    private static RegisterDecision Accept(RegisterVotes votes, AcceptRequest request)
    {
        if (request.Ballot < votes.Promised)
        {
            return new RegisterDecision(new RefusedReply(request.Ballot, votes.Promised), votes);
        }

        if (request.Ballot == votes.AcceptedBallot)
        {
            // A ballot carries exactly one value, so the sender of a second one is faulty or runs on copied data. This vote may
            // have decided the first value, so the second is rejected. The votes stay intact, or any sender could disable all
            // acceptors.
            return new RegisterDecision(
                IsSame(votes.Accepted, request.State)
                    ? new AcceptedReply(request.Ballot)
                    : new RejectedReply($"ballot {request.Ballot} carries two values"),
                votes);
        }

        // Accepting also raises the promise. Otherwise a lower ballot could be accepted after this one.
        var after = votes with
        {
            Promised = request.Ballot,
            AcceptedBallot = request.Ballot,
            Accepted = request.State,
            KnownAcceptors = request.State.Acceptors,
            KnownVersion = request.State.AcceptorsVersion,
        };
        return new RegisterDecision(new AcceptedReply(request.Ballot), after);
    }

    // Comparing the serialized values covers every field. Duplicate accept requests are rare, so the cost is acceptable.
    private static bool IsSame(RegisterState? held, RegisterState proposed) =>
        ReferenceEquals(held, proposed)
        || (held is not null && JsonSerializer.SerializeToUtf8Bytes(held, RegisterJson.Default.RegisterState)
            .AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(proposed, RegisterJson.Default.RegisterState)));
}
