using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Lets a starting silo mark silos as dead whose failure no running silo detected. Orleans admits a silo only after it has
/// reached every Active silo, and the rows of a cluster that was killed would otherwise stay Active forever.
/// </summary>
internal sealed class DeadSiloDetector(
    RegisterNode register, SiloIdentity starting, DoozerTableOptions options, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WatchDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan DuplicateCheckDuration = TimeSpan.FromSeconds(4);
    private readonly FailureEvidence _evidence = new(options.SilentAfter);
    private readonly long _started = time.GetTimestamp();

    /// <summary>Marks stale rows as dead before Orleans reads the table for the first time.</summary>
    /// <exception cref="RegisterConfigurationException">The node is already running elsewhere.</exception>
    public async Task MarkStaleRowsDeadAsync(CancellationToken cancellationToken)
    {
        await RequireNoDuplicateAsync(cancellationToken);
        await MarkPredecessorsDeadAsync(cancellationToken);
        await MarkUnreachableDeadAsync(await register.ReadAsync(cancellationToken), cancellationToken);
    }

    /// <summary>Continues to mark unreachable silos as dead while this silo joins.</summary>
    public async Task WatchWhileJoiningAsync(CancellationToken stopping)
    {
        var until = time.GetUtcNow() + options.WatchFor;
        var key = starting.Address.ToParsableString();
        try
        {
            while (time.GetUtcNow() < until)
            {
                await Task.Delay(WatchDelay, time, stopping);
                try
                {
                    // Once this silo is Active, Orleans' own probes take over.
                    var state = await register.ReadAsync(stopping);
                    if (state.Rows.TryGetValue(key, out var own)
                        && own.Status != (int)SiloStatus.Joining && own.Status != (int)SiloStatus.Created)
                    {
                        return;
                    }

                    await MarkUnreachableDeadAsync(state, stopping);
                }
                catch (RegisterUnavailableException exception)
                {
                    _evidence.OnOutage();
                    logger.WaitingForTable(exception.Message);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The silo is stopping.
        }
    }

    // A silo with this name that still sends heartbeats from another endpoint is a duplicate, not a predecessor. One whose port
    // refuses connections has exited.
    private async Task RequireNoDuplicateAsync(CancellationToken cancellationToken)
    {
        var state = await register.ReadAsync(cancellationToken);
        foreach (var row in state.Rows.Values.Where(row => row.SiloName == starting.Name && row.Status != (int)SiloStatus.Dead))
        {
            var silo = SiloAddress.FromParsableString(row.Silo);
            if (silo.Endpoint.Equals(starting.Address.Endpoint) || await ConnectAsync(row, cancellationToken) == ConnectResult.Refused)
            {
                continue;
            }

            var first = MembershipRows.LastHeartbeat(row, await register.ReadAliveAsync(cancellationToken));
            for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < DuplicateCheckDuration;)
            {
                await Task.Delay(WatchDelay, time, cancellationToken);
                var later = MembershipRows.LastHeartbeat(row, await register.ReadAliveAsync(cancellationToken));
                if (IdentityRules.IsDuplicate(first, later))
                {
                    throw new RegisterConfigurationException(IdentityMessages.DescribeDuplicate(starting.Name,
                        silo.Endpoint.ToString()));
                }
            }
        }
    }

    private async Task MarkPredecessorsDeadAsync(CancellationToken cancellationToken)
    {
        // This must precede Orleans' first read of the table. After inserting its row, a silo computes its view of the new
        // version locally, and would miss a change to a second row in that version.
        var (_, changed) = await register.UpdateAsync(
            state => MembershipRows.MarkPredecessorsDead(state, starting.Name, starting.Address), cancellationToken);
        if (changed)
        {
            logger.DeclaredDead(starting.Name, "this node restarted");
        }
    }

    private async Task MarkUnreachableDeadAsync(RegisterState state, CancellationToken cancellationToken)
    {
        if (await register.TryReadAliveAsync(cancellationToken) is not { } alive)
        {
            _evidence.OnOutage();
            return;
        }

        var others = state.Rows.Remove(starting.Address.ToParsableString());
        var utcNow = time.GetUtcNow();
        _evidence.OnHeartbeats(time.GetElapsedTime(_started), others.Values, alive);
        var suspects = others.Values.Where(row => _evidence.IsSuspect(row.Silo, utcNow)).ToList();
        var connections = await Task.WhenAll(suspects.Select(row => ConnectAsync(row, cancellationToken)));
        foreach (var (row, connection) in suspects.Zip(connections))
        {
            _evidence.OnConnect(row.Silo, connection);
        }

        var dead = suspects.FindAll(row => _evidence.IsDead(row.Silo, utcNow));
        if (dead.Count > 0 && (await register.UpdateAsync(now => MembershipRows.MarkDead(now, dead), cancellationToken)).Changed)
        {
            logger.DeclaredDead(string.Join(", ", dead.Select(row => row.Silo)), "no heartbeat, and its port is closed or unreachable");
        }
    }

    private Task<ConnectResult> ConnectAsync(MembershipRow row, CancellationToken cancellationToken) =>
        SiloPort.ConnectAsync(SiloAddress.FromParsableString(row.Silo).Endpoint, options.ConnectTimeout, cancellationToken);
}
