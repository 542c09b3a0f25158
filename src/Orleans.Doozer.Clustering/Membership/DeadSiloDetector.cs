using System.Net.Sockets;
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
    /// <summary>How long a silo tries to join before it gives up.</summary>
    public static readonly TimeSpan MaxJoinTime = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan WatchDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan DuplicateCheckDuration = TimeSpan.FromSeconds(4);
    private readonly Dictionary<string, (long Heartbeat, long Since)> _heartbeats = new(StringComparer.Ordinal);

    internal enum ConnectResult
    {
        Connected,
        Refused,
        None,
    }

    /// <summary>Determines whether a silo that sends no heartbeats is dead, given the result of connecting to it.</summary>
    public static bool IsDead(SiloStatus status, TimeSpan silence, ConnectResult connection) => connection switch
    {
        ConnectResult.Connected => false,
        ConnectResult.Refused => true,

        // A silo sends heartbeats only once it is Active, and a timeout alone may mean that this process is starved of CPU.
        _ => status != SiloStatus.Joining || silence > MaxJoinTime,
    };

    /// <summary>Marks stale rows as dead before Orleans reads the table for the first time.</summary>
    /// <exception cref="RegisterConfigurationException">The node is already running elsewhere.</exception>
    public async Task MarkStaleRowsDeadAsync(CancellationToken cancellationToken)
    {
        await RequireNoDuplicateAsync(cancellationToken);
        await MarkPredecessorsDeadAsync(cancellationToken);
        await MarkUnreachableDeadAsync(cancellationToken);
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

                    await MarkUnreachableDeadAsync(stopping);
                }
                catch (RegisterUnavailableException exception)
                {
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
            if (silo.Endpoint.Equals(starting.Address.Endpoint) || await ConnectAsync(silo, cancellationToken) == ConnectResult.Refused)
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

    // Both conditions must hold: a majority has seen no heartbeat for seconds, and the endpoint accepts no connection. A silo
    // that is partitioned only from this one still sends heartbeats. One with a wrong clock or a slow disk accepts connections.
    private async Task MarkUnreachableDeadAsync(CancellationToken cancellationToken)
    {
        var alive = await register.ReadAliveAsync(cancellationToken);
        var state = await register.ReadAsync(cancellationToken);
        var silentSince = (time.GetUtcNow() - options.SilentAfter).UtcTicks;
        var silent = state.Rows.Values.Where(row => row.Status is not ((int)SiloStatus.Dead) and not ((int)SiloStatus.Created)
            && row.Silo != starting.Address.ToParsableString()
            && IsSilent(row, MembershipRows.LastHeartbeat(row, alive), silentSince)).ToList();
        var unreachable = new List<MembershipRow>();
        await Task.WhenAll(silent.Select(async row =>
        {
            var connection = await ConnectAsync(SiloAddress.FromParsableString(row.Silo), cancellationToken);
            var silence = TimeSpan.FromTicks(time.GetUtcNow().UtcTicks - MembershipRows.LastHeartbeat(row, alive));
            if (IsDead((SiloStatus)row.Status, silence, connection))
            {
                lock (unreachable)
                {
                    unreachable.Add(row);
                }
            }
        }));
        if (unreachable.Count > 0
            && (await register.UpdateAsync(now => MembershipRows.MarkDead(now, unreachable), cancellationToken)).Changed)
        {
            logger.DeclaredDead(string.Join(", ", unreachable.Select(row => row.Silo)), "no heartbeat, and its port is closed");
        }
    }

    // A heartbeat from a clock that runs ahead keeps looking fresh, so one that stays unchanged for SilentAfter is also stale.
    private bool IsSilent(MembershipRow row, long heartbeat, long silentSince)
    {
        if (!_heartbeats.TryGetValue(row.Silo, out var seen) || seen.Heartbeat != heartbeat)
        {
            _heartbeats[row.Silo] = seen = (heartbeat, time.GetTimestamp());
        }

        return heartbeat < silentSince || time.GetElapsedTime(seen.Since) >= options.SilentAfter;
    }

    private async Task<ConnectResult> ConnectAsync(SiloAddress silo, CancellationToken cancellationToken)
    {
        using var client = new TcpClient(silo.Endpoint.AddressFamily);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(options.ConnectTimeout);
        try
        {
            await client.ConnectAsync(silo.Endpoint, deadline.Token);
            return ConnectResult.Connected;
        }
        catch (SocketException exception)
        {
            return exception.SocketErrorCode == SocketError.ConnectionRefused ? ConnectResult.Refused : ConnectResult.None;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return ConnectResult.None;
        }
    }
}
