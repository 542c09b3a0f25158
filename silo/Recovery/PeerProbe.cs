using System.Net;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Security;

namespace Doozer.Silo;

/// <summary>Queries the identity of other nodes before this node starts.</summary>
internal sealed class PeerProbe(SiloSettings settings) : IDisposable
{
    private readonly RegisterClient _client =
        new(settings.ProbeTimeout, settings.ProbeTimeout, TimeProvider.System, settings.OrleansIdentity);

    /// <summary>Finds a running silo by its open port, which also works if it is paused or has other credentials.</summary>
    public static async Task<bool> IsListeningAsync(string address, TimeSpan timeout, CancellationToken cancellationToken) =>
        RegisterAddress.TryParse(address, out var host, out var port)
        && await SiloPort.ConnectAsync(new DnsEndPoint(host, port), timeout, cancellationToken) == ConnectResult.Connected;

    /// <summary>Gathers the facts of the cluster members that answer on the node list or at further register addresses.</summary>
    /// <exception cref="SettingsException">
    /// A node rejects this one. Treating that as silence would create a second cluster.
    /// </exception>
    public async Task<List<PeerFacts>> ProbeAllAsync(IEnumerable<string> further, CancellationToken cancellationToken)
    {
        var addresses = settings.Membership.Peers.Concat(further)
            .Where(address => address != settings.Membership.Address).Distinct(StringComparer.Ordinal);
        var peers = await Task.WhenAll(addresses.Select(async address =>
            await ProbeAsync(address, cancellationToken) is { ClusterId.Length: > 0 } welcome
                ? await IdentityMonitor.InspectAsync(_client, address, welcome, cancellationToken) : null));
        return [.. peers.OfType<PeerFacts>()];
    }

    private async Task<WelcomeReply?> ProbeAsync(string register, CancellationToken cancellationToken)
    {
        try
        {
            var reply = await _client.CallAsync(register, "", new HelloRequest(), cancellationToken);
            return reply is RejectedReply rejected ? throw Refused(register, rejected.Reason) : reply as WelcomeReply;
        }
        catch (IOException exception) when (exception.InnerException is StrangerException)
        {
            throw Refused(register, exception.InnerException.Message);
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Dispose() => _client.Dispose();

    private static SettingsException Refused(string register, string reason) => new(
        $"nothing has changed: a node is running at {register}, but the connection to it failed: {reason}. "
        + "Give all nodes and this command the same secret or certificates");
}
