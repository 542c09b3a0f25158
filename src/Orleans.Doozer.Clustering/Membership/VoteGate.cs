namespace Orleans.Doozer.Clustering;

/// <summary>Gathers the evidence that a silo's votes against other silos need after an outage of the register.</summary>
/// <remarks>
/// Orleans queues the votes that it cannot write, and later records them as new ones, without another probe. The suspects are
/// usually the acceptors whose return made the write possible. Orleans drops a rejected vote, and votes again after the next
/// failed probe.
/// </remarks>
internal sealed class VoteGate(RegisterNode register, DoozerTableOptions options, TimeProvider time)
{
    private readonly FailureEvidence _evidence = new(options.SilentAfter);
    private readonly long _started = time.GetTimestamp();
    private readonly Lock _lock = new();

    /// <summary>Determines whether a change to another silo's row results from failed probes.</summary>
    /// <remarks>
    /// Orleans adds one suspicion when it marks a row as dead. If a vote caused that, the vote has the same timestamp. Otherwise
    /// the silo is a predecessor or the target of <c>TryKill</c>, which needs no evidence and would not be repeated.
    /// </remarks>
    public static bool IsVote(MembershipEntry entry) => entry.SuspectTimes is [.., var last] votes
        && (entry.Status != SiloStatus.Dead || votes.Count(vote => vote.Item2 == last.Item2) > 1);

    /// <inheritdoc cref="FailureEvidence.OnOutage"/>
    public void OnOutage()
    {
        lock (_lock)
        {
            _evidence.OnOutage();
        }
    }

    /// <summary>Reads the other silos' heartbeats, if votes currently need evidence.</summary>
    public async Task ObserveAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (!_evidence.IsRecovering)
            {
                return;
            }
        }

        if (await register.TryReadAliveAsync(cancellationToken) is not { } alive)
        {
            OnOutage();
            return;
        }

        var rows = register.LastKnownState?.Rows.Values ?? [];
        lock (_lock)
        {
            _evidence.OnHeartbeats(time.GetElapsedTime(_started), rows, alive);
        }
    }

    /// <inheritdoc cref="FailureEvidence.AdmitsVote"/>
    public async Task<bool> AdmitsAsync(SiloAddress suspect, CancellationToken cancellationToken)
    {
        var key = suspect.ToParsableString();
        await ObserveAsync(cancellationToken);
        lock (_lock)
        {
            if (_evidence.AdmitsVote(key))
            {
                return true;
            }
        }

        var connection = await SiloPort.ConnectAsync(suspect.Endpoint, options.ConnectTimeout, cancellationToken);
        lock (_lock)
        {
            _evidence.OnConnect(key, connection);
            return _evidence.AdmitsVote(key);
        }
    }
}
