using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>
/// Forwards lease requests to the leader, which tracks expiry. Retries are safe, because each renews from the time it arrives.
/// </summary>
internal sealed class LeaseForwarder(ReplicaHost host, ReplicaServices services)
{
    private const int RequestBytes = 1024;
    private const int LeaseBytes = 16;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);
    private readonly SilentLeaders _silent = new(host.Store, services, CallTimeout);

    public async Task<LeaseReply> SendAsync(string? token, LeaseRequest request)
    {
        if (request.Leases.Length > StoreBatches.MaxLeases)
        {
            return Reject(
                DoozerErrorCode.LimitExceeded,
                $"the call names {request.Leases.Length} leases; "
                    + $"at most {StoreBatches.MaxLeases} are allowed (StoreBatches.MaxLeases)");
        }

        var memory = services.Memory.Leases.For(new(token, IsCoordination: true));
        var bytes = RequestBytes + (request.Leases.Length * LeaseBytes);
        if (!memory.TryReserve(bytes))
        {
            return Reject(
                DoozerErrorCode.Unavailable, $"no lease was renewed: too many requests wait on node {host.Self}; retry later");
        }

        try
        {
            return await ForwardAsync(request).ConfigureAwait(false);
        }
        finally
        {
            memory.Release(bytes);
        }
    }

    private async Task<LeaseReply> ForwardAsync(LeaseRequest request)
    {
        var started = services.Time.GetTimestamp();
        while (!host.Stopping.IsCancellationRequested && services.Time.GetElapsedTime(started) < services.Options.RequestTimeout)
        {
            if (await TrySendAsync(request).ConfigureAwait(false) is { } remaining)
            {
                var now = host.Machine?.Current;
                return new LeaseReply(
                    new ReadStatus(DoozerErrorCode.None, null, now?.Revision ?? default, now?.Position.Value ?? 0), remaining);
            }

            await Task.Delay(RetryDelay, services.Time, host.Leader.Changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var detail = host.Stopping.IsCancellationRequested
            ? host.UnavailableReason
            : "no leader with a quorum is reachable; no lease was renewed; try again later";
        return Reject(DoozerErrorCode.Unavailable, detail);
    }

    private static LeaseReply Reject(DoozerErrorCode error, string detail) => new(new ReadStatus(error, detail, default, 0), []);

    private async Task<int[]?> TrySendAsync(LeaseRequest request)
    {
        var leader = host.Leader;
        var peer = leader.Node == host.Self ? null : services.Peers.Find(host.Store, leader.Node);
        if (peer is not null && _silent.Contains(leader.Node))
        {
            await _silent.ProbeAsync(leader.Node, peer).WaitAsync(leader.Changed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return null;
        }

        try
        {
            var call = leader.Node == host.Self
                ? host.RequestLeasesAsync(request)
                : peer?.RequestLeasesAsync(services.Envelope, request);
            return call is null ? null : await call.WaitAsync(CallTimeout, services.Time, leader.Changed).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            if (peer is not null && exception is TimeoutException)
            {
                _silent.Add(leader.Node);
            }

            StoreLogMessages.MessageLost(services.Logger, host.Store, leader.Node, exception.Message);
            return null;
        }
    }
}
