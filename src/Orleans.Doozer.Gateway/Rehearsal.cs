using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Stores;
using Orleans.Serialization;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer.Gateway;

/// <summary>
/// A node that has just started is asked now and then, by itself, so that its first clients do not wait for the compiler: a method is compiled well once it has
/// been called thirty times. The requests go to a store of their own in memory, over sockets of their own, and leave nothing behind.
/// </summary>
internal sealed class Rehearsal(
    IStoreNodes stores, IGrainFactory grains, NodeLocator locator, Serializer serializer, IOptions<DoozerGatewayOptions> options, TimeProvider time, ILogger<Rehearsal> logger)
    : BackgroundService
{
    private const int Rounds = 50;
    private const int RealWrites = 100;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    // Other nodes of the cluster may start on this machine, and have to come first.
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            var node = stores.Get(options.Value.Store);
            while (node.Leader.IsNone || !node.HasJoined)
            {
                await Task.Delay(Pause, time, stoppingToken);
            }

            var began = node.Current.Revision.Value;
            bool IsBusy() => node.Current.Revision.Value - began > RealWrites;
            await Task.Delay(Settling, time, stoppingToken);
            if (IsBusy())
            {
                return;
            }

            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            ending.CancelAfter(Limit);
            await using var store = await RehearsalStore.StartAsync(grains, locator, serializer, time);
            var players = Task.WhenAll(store.Nodes.Select(player => PlayAsync(player, IsBusy, ending.Token)));
            await await Task.WhenAny(players, store.Fault);
        }
        catch (Exception exception) when (exception is OperationCanceledException or DoozerException || stoppingToken.IsCancellationRequested)
        {
            // The node stops, or has other worries.
        }
        catch (Exception exception)
        {
            // The node serves as well without, only slower at first.
            logger.NotRehearsed(exception);
        }
    }

    /// <summary>One client's requests.</summary>
    /// <param name="node">Who answers.</param>
    /// <param name="isBusy">Whether real clients do the same, and better.</param>
    /// <param name="cancellationToken">Ends it.</param>
    private async Task PlayAsync(IStoreNode node, Func<bool> isBusy, CancellationToken cancellationToken)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var accepting = listener.AcceptSocketAsync(cancellationToken);
        using var client = await WireConnection.OpenAsync(new ServerAddress("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port), cancellationToken);
        using var transport = new SocketConnectionContextFactory(new() { UnsafePreferInlineScheduling = true }, NullLogger.Instance);
        await using var server = transport.Create(await accepting);
        using var meters = new NoMeters();
        var settings = new DoozerGatewayOptions();
        var guards = new GatewayGuards(settings, new AuditTrail(NullLoggerFactory.Instance), time);
        var serving = new GatewayConnection(server, node, settings, new(meters), guards, NullLogger.Instance, time).RunAsync();
        var value = ByteString.CopyFrom(new byte[128]);
        var held = new TransactionWrite { Kind = (int)WriteKind.Set, Path = $"/rehearsal/{node.Self}/held", Value = value };
        var locking = new TransactionCall { Compares = { new TransactionCompare { Path = held.Path, Kind = (int)CompareKind.At } }, Then = { held }, Reads = { held.Path } }.ToByteString();
        var lookAtLease = new LeaseCall { Leases = { 1 } }.ToByteString();
        for (var round = 0; round < Rounds && !isBusy(); round++)
        {
            var path = $"/rehearsal/{node.Self}/{round % 10}";
            var written = await AskAsync(new() { Verb = DoozerVerb.Set, Path = path, Value = value, Rev = -1 });
            await AskAsync(new() { Verb = DoozerVerb.Get, Path = path });
            await AskAsync(new() { Verb = DoozerVerb.Wait, Path = path, Rev = written.Rev });
            await AskAsync(new() { Verb = DoozerVerb.Transaction, Value = locking });
            await AskAsync(new() { Verb = DoozerVerb.Lease, Value = lookAtLease });
        }

        client.Dispose();
        await serving;

        async Task<Response> AskAsync(Request request)
        {
            var answer = await client.CallAsync(request, cancellationToken);
            return answer.HasErrCode ? throw new InvalidOperationException($"verb {request.Verb} was refused: {answer.ErrDetail}") : answer;
        }
    }

    /// <summary>Meters that have ended: nobody must find these requests among those that were counted.</summary>
    private sealed class NoMeters : IMeterFactory
    {
        public Meter Create(MeterOptions options)
        {
            var meter = new Meter(options);
            meter.Dispose();
            return meter;
        }

        public void Dispose()
        {
        }
    }
}
