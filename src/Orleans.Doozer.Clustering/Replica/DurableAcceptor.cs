using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>The node's acceptor. It handles one request at a time, and persists its votes before it replies.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A vote may outlive the node; the semaphore holds nothing but memory.")]
internal sealed class DurableAcceptor(NodeId self, IRegisterStorage storage, ILogger logger)
{
    private readonly SemaphoreSlim _mutex = new(1);
    private volatile RegisterVotes _votes = RegisterVotes.Empty(self);

    /// <summary>Gets the persisted votes.</summary>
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

    /// <summary>Raises the promise to that of another node, which may have promised a ballot that this node never saw.</summary>
    public Task CatchUpAsync(Ballot promised, CancellationToken cancellationToken) => ChangeAsync(
        votes => promised > votes.Promised && promised.IsValidInReply(votes.Promised)
            ? votes with { Promised = promised }
            : votes,
        cancellationToken);

    /// <summary>Applies <paramref name="change"/> to the votes and saves the result, unless it is the same instance.</summary>
    public async Task ChangeAsync(Func<RegisterVotes, RegisterVotes> change, CancellationToken cancellationToken)
    {
        await _mutex.WaitAsync(cancellationToken);

        // On a full disk the save blocks until space is freed. A caller that is stopping must not wait for that.
        await SaveAsync(change).WaitAsync(cancellationToken);
    }

    // The caller holds the semaphore, and this method releases it.
    private async Task SaveAsync(Func<RegisterVotes, RegisterVotes> change)
    {
        try
        {
            var votes = change(_votes);
            if (!ReferenceEquals(votes, _votes))
            {
                // The save is not cancelable, because a caller that cancels must not cause a partial write.
                await storage.SaveAsync(votes, CancellationToken.None);
                _votes = votes;
            }
        }
        finally
        {
            _mutex.Release();
        }
    }

    // An earlier version stored rows without validating them, and one row that Orleans cannot read prevents every silo from
    // starting. All acceptors drop the same rows, so they still hold the same value.
    [return: NotNullIfNotNull(nameof(votes))]
    public static RegisterVotes? Repair(RegisterVotes? votes)
    {
        if (votes?.Accepted is not { } state)
        {
            return votes;
        }

        var unreadable = state.Rows.Values.Where(row => !PeerRules.IsValidRow(row)).Select(row => row.Silo).ToList();
        return unreadable.Count > 0 ? votes with { Accepted = state with { Rows = state.Rows.RemoveRange(unreadable) } } : votes;
    }
}
