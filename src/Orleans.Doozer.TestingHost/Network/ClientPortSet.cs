using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.TestingHost;

/// <summary>One client port for each node, which serves a test's store as the default store. Ports outlive restarts.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="store">The store.</param>
/// <param name="isPublished">Whether these are the nodes' own addresses, which also lead to the Orleans transport.</param>
/// <param name="token">The certificate of the access token that applies to clients without credentials, or null.</param>
internal sealed class ClientPortSet(DoozerTestCluster cluster, StoreReplicas store, bool isPublished, X509Certificate2? token)
    : IDisposable
{
    /// <summary>The lowest port. Orleans' test cluster takes the silo ports from below it.</summary>
    public const int FirstPort = 40_000;

    // Above this port there is no room for a register, so a client selects TCP without probing another program's port.
    private const int LastPortWithRegister = IPEndPoint.MaxPort - RegisterAddress.PortOffset;
    private const byte TlsHandshake = 0x16;
    private readonly Lock _lock = new();
    private readonly Dictionary<int, LoopbackPort[]> _ports = [];
    private readonly ConditionalWeakTable<DoozerTestNode, DoozerConnectionHandler> _handlers = [];
    private TaskCompletionSource? _partition;
    private bool _isDisposed;

    public string ConnectionString =>
        "doozer:?" + string.Join('&', Enumerable.Range(0, cluster.Size).Select(index => $"ca={AddressOf(index)}"));

    /// <summary>Returns a node's address, and opens its port on first use.</summary>
    public string AddressOf(int index)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(DoozerTestStore));
            if (!_ports.TryGetValue(index, out var ports))
            {
                ports = Open(index);
                _ports[index] = ports;
            }

            return ports[0].Address;
        }
    }

    /// <summary>Holds all data back without closing a connection, as a network partition does.</summary>
    public void Partition() =>
        Interlocked.CompareExchange(ref _partition, new(TaskCreationOptions.RunContinuationsAsynchronously), null);

    public void Heal() => Interlocked.Exchange(ref _partition, null)?.SetResult();

    public void Disconnect(int index)
    {
        lock (_lock)
        {
            _ports.GetValueOrDefault(index)?[0].CloseConnections();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            foreach (var port in _ports.Values.SelectMany(ports => ports))
            {
                port.Dispose();
            }

            _ports.Clear();
        }
    }

    private LoopbackPort[] Open(int index)
    {
        var logger = store.Loggers.CreateLogger<DoozerTestCluster>();
        LoopbackPort[] ports;
        if (isPublished)
        {
            ports = LoopbackPort.Open(FirstPort, LastPortWithRegister, 0, RegisterAddress.PortOffset);
            ports[1].Start((client, closed) => OrleansPorts.ServeRegisterAsync(cluster, client, closed), logger);
        }
        else
        {
            ports = LoopbackPort.Open(LastPortWithRegister + 1, IPEndPoint.MaxPort, 0);
        }

        ports[0].Start((client, closed) => ServeAsync(index, client, closed), logger);
        return ports;
    }

    private async Task ServeAsync(int index, NetworkStream client, CancellationToken closed)
    {
        if (store.Reachable.Find(replica => replica.Node.Index == index) is not { } replica)
        {
            return;
        }

        var handler = _handlers.GetValue(replica.Node, _ => CreateHandler(replica));
        var first = new byte[1];
        await client.Socket.ReceiveAsync(first, SocketFlags.Peek, closed);
        if (first[0] != TlsHandshake)
        {
            await RelayAsync(handler, client, client.Socket.RemoteEndPoint, token, closed);
            return;
        }

        await using var encrypted = new SslStream(client);
        await encrypted.AuthenticateAsServerAsync(cluster.Identity.ForServer(admitsTokens: true), closed);
        var certificate = (X509Certificate2?)encrypted.RemoteCertificate;
        await RelayAsync(handler, encrypted, client.Socket.RemoteEndPoint, certificate, closed);
    }

    private async Task RelayAsync(
        DoozerConnectionHandler handler, Stream client, EndPoint? remote, X509Certificate2? certificate, CancellationToken closed)
    {
        var options = new PipeOptions(useSynchronizationContext: false);
        var requests = new Pipe(options);
        var responses = new Pipe(options);
        var connection = new DefaultConnectionContext
        {
            Transport = new DuplexPipe(requests.Reader, responses.Writer),
            RemoteEndPoint = remote,
        };
        connection.Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature { ClientCertificate = certificate });
        using var aborted = CancellationTokenSource.CreateLinkedTokenSource(closed, connection.ConnectionClosed);
        var serving = HandleAsync();
        try
        {
            await LoopbackPort.RelayAsync(
                client,
                new DuplexPipe(responses.Reader, requests.Writer),
                () => Volatile.Read(ref _partition)?.Task ?? Task.CompletedTask,
                aborted.Token);
        }
        finally
        {
            await client.DisposeAsync();
            connection.Abort();
            await requests.Writer.CompleteAsync();
            await responses.Reader.CompleteAsync();
            await serving;
        }

        async Task HandleAsync()
        {
            await handler.OnConnectedAsync(connection);
            await responses.Writer.CompleteAsync();
        }
    }

    private DoozerConnectionHandler CreateHandler(TestReplica replica)
    {
        var services = replica.Node.Services;

        // A client that discovered the nodes' own addresses would reach another store, or bypass its partition.
        var options = new DoozerGatewayOptions { ReachableNodes = () => [] };
        if (isPublished)
        {
            options.ReachableNodes = () => cluster.Nodes.Select(node => node.Id.Value);
        }

        foreach (var other in services.GetRequiredService<IOptions<DoozerOptions>>().Value.Stores)
        {
            options.OtherStores.Add(other);
        }

        return new(
            new ServedStores(replica, store.Writes),
            Options.Create(options),
            services.GetRequiredService<IMeterFactory>(),
            services.GetRequiredService<AuditTrail>(),
            store.Loggers.CreateLogger<DoozerConnectionHandler>());
    }
}
