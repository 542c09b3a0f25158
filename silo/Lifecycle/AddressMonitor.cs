using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo;

/// <summary>
/// Resolves the node's advertised name again and again. Orleans identifies a silo by the IP address that it had at its start, and
/// a name server may then still have returned the address of a previous container.
/// </summary>
internal sealed class AddressMonitor(ServerAddress name, IPAddress current, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private volatile string? _warning;

    /// <summary>Gets a warning for the node's status while its name leads elsewhere.</summary>
    public IEnumerable<string> Warnings => _warning is { } warning ? [warning] : [];

    /// <summary>Gets the address to which the node must move, or null.</summary>
    public IPAddress? Next { get; private set; }

    /// <summary>Watches the name until the run is canceled, and cancels the run if the node must move.</summary>
    public async Task WatchAsync(CancellationTokenSource run)
    {
        // A node on loopback needs no secret, so it must not move to an address that other machines reach.
        if (IPAddress.TryParse(name.Host, out _) || !AddressChoice.IsRoutable(current))
        {
            return;
        }

        while (Next is null)
        {
            await Task.Delay(Interval, time, run.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (run.IsCancellationRequested)
            {
                return;
            }

            Next = await CheckAsync(run.Token);
        }

        NodeLogging.Report($"{name.Host} now resolves to {Next}, not {current}; restarting there");
        await run.CancelAsync();
    }

    private async Task<IPAddress?> CheckAsync(CancellationToken cancellationToken)
    {
        try
        {
            var resolved = await Dns.GetHostAddressesAsync(name.Host, cancellationToken).WaitAsync(cancellationToken);
            _warning = resolved.Length == 0 || resolved.Contains(current) ? null
                : $"{name} is at {current}, but its name resolves to {resolved[0]}, so others may not reach it; "
                    + "correct the name, or restart the node to use that address";
            return AddressChoice.FindMove(current, resolved, AddressChoice.IsLocal);
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            // An outage of the name server is no evidence of a move, and the next check repeats the lookup.
            return null;
        }
    }
}
