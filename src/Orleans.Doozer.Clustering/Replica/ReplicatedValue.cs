using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace Orleans.Doozer.Clustering;

/// <summary>Reads and changes the register's value, retrying until it is decided or the timeout expires.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A call may outlive the node; the semaphore holds nothing but memory.")]
internal sealed class ReplicatedValue(
    KnownPeers peers, DurableAcceptor acceptor, AcceptorCalls calls, Func<PeerErrors, CancellationToken, Task> findAcceptors,
    TimeSpan timeout, TimeProvider time, CancellationToken stopping)
{
    private static readonly TimeSpan BackoffStep = TimeSpan.FromMilliseconds(20);
    private readonly RegisterProposer _proposer = new(peers.Self);
    private readonly SemaphoreSlim _proposing = new(1);
    private volatile RegisterState? _lastDecided;

    /// <summary>Gets the value that the latest read or change returned, or null before the first.</summary>
    public RegisterState? LastDecided => _lastDecided;

    public Task<DoneStep> ReadAsync(CancellationToken cancellationToken)
    {
        var reader = new RegisterReader(NewId());
        return RetryAsync(
            async (problems, token) =>
            {
                var step = await calls.RunAsync(reader.Begin(peers.Acceptors), reader.Receive, problems, token);
                return step is SettleStep ? await ProposeAsync(_ => null, NewId(), problems, token) : step;
            },
            cancellationToken);
    }

    public Task<DoneStep> UpdateAsync(Func<RegisterState, RegisterState?> change, CancellationToken cancellationToken)
    {
        var changeId = NewId();
        return RetryAsync((problems, token) => ProposeAsync(change, changeId, problems, token), cancellationToken);
    }

    private static long NewId() => BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8));

    // A node runs one proposal at a time, because two concurrent ones would only preempt each other.
    private async Task<RegisterStep> ProposeAsync(
        Func<RegisterState, RegisterState?> change, long changeId, PeerErrors problems, CancellationToken cancellationToken)
    {
        await _proposing.WaitAsync(cancellationToken);
        try
        {
            var first = _proposer.Begin(peers.Acceptors, acceptor.Votes.Promised, change, changeId);
            return await calls.RunAsync(first, _proposer.Receive, problems, cancellationToken);
        }
        finally
        {
            _proposing.Release();
        }
    }

    private async Task<DoneStep> RetryAsync(
        Func<PeerErrors, CancellationToken, Task<RegisterStep>> attempt, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping, deadline.Token);
        var problems = new PeerErrors();
        try
        {
            for (var tries = 1; ; tries++)
            {
                switch (peers.Acceptors.IsEmpty ? null : await attempt(problems, linked.Token))
                {
                    case DoneStep done:
                        await RememberAsync(done.State, linked.Token);
                        return done;
                    case StuckStep stuck:
                        problems["register"] = stuck.Reason;
                        break;
                }

                // The backoff is randomized, because two proposers with equal delays would collide forever.
                var maxDelay = BackoffStep * Math.Min(tries, 8);
                await Task.Delay(maxDelay * RandomNumberGenerator.GetInt32(25, 100) / 100, time, linked.Token);
                if (peers.Acceptors.IsEmpty || tries % 2 == 0)
                {
                    await findAcceptors(problems, linked.Token);
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            var known = peers.Acceptors;
            var requirement = known.IsEmpty ? "No acceptor is known."
                : $"It needs {(known.Length / 2) + 1} of its {known.Length} acceptors "
                    + $"({string.Join(", ", known.Select(peer => peer.Address))}).";
            throw new RegisterUnavailableException(
                $"The membership register did not answer within {timeout.TotalSeconds:0.#} s. {requirement} {problems}");
        }
    }

    // A non-voting node also persists the acceptor addresses, because after a restart it may know no other peers.
    private async Task RememberAsync(RegisterState state, CancellationToken cancellationToken)
    {
        _lastDecided = state;
        peers.Learn(state.AcceptorsVersion, state.Acceptors);
        if (state.AcceptorsVersion > acceptor.Votes.KnownVersion)
        {
            await acceptor.ChangeAsync(
                votes => state.AcceptorsVersion <= votes.KnownVersion ? votes
                    : votes with { KnownVersion = state.AcceptorsVersion, KnownAcceptors = state.Acceptors },
                cancellationToken);
        }
    }
}
