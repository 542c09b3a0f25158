using System.Net.Sockets;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

/// <summary>The size of a store and its limits, as one node reports them. A limit of 0 is no limit.</summary>
internal sealed record StoreLimits(
    int MaxValueBytes, long Bytes, long MaxBytes, long MemoryBytes, long MaxMemoryBytes, long DiskBytes, long MaxDiskBytes);

/// <summary>Asks the nodes of a client's cluster for facts that are not files.</summary>
internal sealed class ClusterInspector(DoozerClient client)
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(10);

    private DoozerUri Uri => client.Connection.ClientPorts?.Uri
        ?? throw new InvalidOperationException("The Doozer client was not created with the URI of its cluster.");

    /// <summary>Reads the rows of the cluster's membership register. Only the heartbeats are not linearizable.</summary>
    /// <exception cref="IOException">No node returned the rows.</exception>
    public Task<List<SiloRow>> ReadSilosAsync(CancellationToken cancellationToken) =>
        AskRegistersAsync(node => MembershipRegisterClient.ReadSilosAsync(node, Uri.Identity), cancellationToken);

    /// <summary>Reads the cluster's name, which is the <c>ClusterId</c> of its silos.</summary>
    /// <exception cref="IOException">No node returned it.</exception>
    public async Task<string> ReadClusterNameAsync(CancellationToken cancellationToken)
    {
        var table = await AskRegistersAsync(
            node => MembershipRegisterClient.QueryAsync(node, Uri.Identity, () => { }), cancellationToken).ConfigureAwait(false);
        return table.ClusterName;
    }

    private async Task<T> AskRegistersAsync<T>(Func<NodeAddress, Task<T>> ask, CancellationToken cancellationToken)
    {
        var failures = new List<string>();
        foreach (var node in ClusterAddress.RegistersOf(Uri))
        {
            try
            {
                return await ask(node).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (IOException exception)
            {
                failures.Add($"{node}: {exception.Message}");
            }
        }

        throw new IOException($"no node returned its membership register ({string.Join("; ", failures)})");
    }

    /// <summary>Reads the limits of the client's store from the leader, or else from the first node that answers.</summary>
    /// <exception cref="IOException">No node reported them.</exception>
    public async Task<StoreLimits> ReadLimitsAsync(CancellationToken cancellationToken)
    {
        var failures = new List<string>();
        var reports = new List<StatusReport>();
        foreach (var address in Uri.Addresses)
        {
            try
            {
                reports.Add(await ReadStatusAsync(address, cancellationToken).ConfigureAwait(false));
            }
            catch (Exception exception) when (IsNodeFailure(exception) && !cancellationToken.IsCancellationRequested)
            {
                failures.Add($"{address}: {exception.Message}");
            }
        }

        var report = reports.Find(each => each.Node == each.Leader) ?? reports.FirstOrDefault()
            ?? throw new IOException($"no node reported its status at its client port ({string.Join("; ", failures)})");
        return new(
            report.MaxValueBytes, report.Bytes, report.MaxBytes, report.MemoryBytes, report.MaxMemoryBytes, report.DiskBytes,
            report.MaxDiskBytes);
    }

    private static bool IsNodeFailure(Exception exception) =>
        exception is IOException or SocketException or CommandException or ConnectionLostException or OperationCanceledException;

    private async Task<StatusReport> ReadStatusAsync(ServerAddress address, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(StatusTimeout);
        using var wire = await WireConnection.OpenAsync(Uri with { Store = client.Store }, address, deadline.Token)
            .ConfigureAwait(false);
        var request = new Request { Verb = DoozerVerb.Status };
        var status = await wire.CallAsync(request, deadline.Token).ConfigureAwait(false);
        if (status.HasErrCode)
        {
            throw ServerError.From(request, status);
        }

        return StatusReport.Parser.ParseFrom(status.Value);
    }
}
