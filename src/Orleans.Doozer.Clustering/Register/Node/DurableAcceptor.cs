using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>The node's acceptor with its disk: decides about one request at a time, saves the votes, then answers.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A vote may outlive the node; the semaphore holds nothing but memory.")]
internal sealed class DurableAcceptor(NodeId self, IRegisterStorage storage, ILogger logger)
{
    private readonly SemaphoreSlim _turn = new(1);
    private volatile RegisterVotes _votes = RegisterVotes.Empty(self);

    /// <summary>The votes as they are on disk.</summary>
    public RegisterVotes Votes => _votes;

    public void Load() => _votes = Repair(storage.Load() ?? _votes);

    public async Task<RegisterReply> VoteAsync(string clusterId, RegisterRequest request, CancellationToken cancellationToken)
    {
        RegisterReply reply = null!;
        try
        {
            await ChangeAsync(
                votes =>
                {
                    var decision = RegisterAcceptor.Decide(votes, clusterId, request);
                    reply = decision.Reply;
                    return decision.Votes;
                },
                cancellationToken);
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            logger.VoteFailed(exception);
            throw;
        }

        return reply;
    }

    /// <summary>Promises what another node has promised already: it may have come there by a ballot that nobody asked for here.</summary>
    public Task CatchUpAsync(Ballot promised, CancellationToken cancellationToken) => ChangeAsync(
        votes => promised > votes.Promised && promised.CanBeToldAfter(votes.Promised) ? votes with { Promised = promised } : votes, cancellationToken);

    /// <summary>Saves what <paramref name="change"/> makes of the votes; nothing when it returns them as they are.</summary>
    public async Task ChangeAsync(Func<RegisterVotes, RegisterVotes> change, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);

        // On a full disk the save waits until there is room: whoever stops must not wait with it.
        await SaveAsync(change).WaitAsync(cancellationToken);
    }

    // Has the turn, and gives it back.
    private async Task SaveAsync(Func<RegisterVotes, RegisterVotes> change)
    {
        try
        {
            var votes = change(_votes);
            if (!ReferenceEquals(votes, _votes))
            {
                // Saved whole or not at all from here: a caller that goes away must not tear the write.
                await storage.SaveAsync(votes, CancellationToken.None);
                _votes = votes;
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    // An earlier version took whatever it was sent. With a row that Orleans cannot read in the table no silo could start any more. All acceptors leave
    // out the same rows, so they hold one value still.
    [return: NotNullIfNotNull(nameof(votes))]
    public static RegisterVotes? Repair(RegisterVotes? votes) =>
        votes?.Accepted is { } state && state.Rows.Values.Where(row => !PeerRules.IsRow(row)).Select(row =>
            row.Silo).ToList() is { Count: > 0 } unreadable
            ? votes with { Accepted = state with { Rows = state.Rows.RemoveRange(unreadable) } }
            : votes;
}
