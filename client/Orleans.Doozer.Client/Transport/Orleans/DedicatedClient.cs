using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Orleans.Serialization;

namespace Orleans.Doozer;

/// <summary>
/// An Orleans client in its own service container. This lets any application use a store, including a silo of another cluster,
/// whose container cannot hold a second client. It connects in the background without a time limit, and learns the cluster's
/// name from the nodes. If only their client ports are reachable, it opens the TCP transport instead.
/// </summary>
internal sealed class DedicatedClient : IAsyncDisposable
{
    private static readonly TimeSpan WrongClusterDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    // All gateways are tried in parallel and one response suffices. The timeout is long because this process may be starved
    // of CPU.
    private static readonly TimeSpan InitialConnectTimeout = TimeSpan.FromSeconds(15);

    // Orleans waits this long (5 s by default) if the first gateway does not answer. The list may name a node that just failed.
    private static readonly TimeSpan InitialRefreshInterval = TimeSpan.FromMilliseconds(100);
    private readonly DoozerClientOptions _probing;
    private readonly ClusterIdentity? _identity;
    private readonly DoozerUri _uri;
    private readonly ILogger _logger;
    private readonly QuietLoggers _loggers;
    private readonly ConnectionReporter _reporter;
    private readonly ConnectionRetry _retry;
    private readonly TimeProvider _time;
    private readonly GatewayFinder _finder;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _opening;
    private Task<ServiceProvider>? _prepared;
    private ServiceProvider? _services;
    private volatile bool _hasGateway;

    /// <exception cref="FormatException">The URI or the secret is invalid.</exception>
    public DedicatedClient(string uri, DoozerClientOptions options, ILoggerFactory loggers, TimeProvider time)
    {
        var address = ClusterAddress.Parse(uri);
        (_identity, _loggers, _time) = (options.Identity.Open(), new(loggers), time);
        _probing = new() { Store = options.Store, Identity = options.Identity, RequestTimeout = ProbeTimeout };
        var logger = loggers.CreateLogger<DoozerClient>();
        _logger = logger;
        _uri = address with { Identity = _identity };
        _finder = GatewayFinder.Create(ClusterAddress.RegistersOf(address), _identity, address.ClusterName, logger);
        (_finder.GetRevisionAsync, _finder.Connector.Reported) = (GetRevisionAsync, OnReported);
        Connection = new ClusterConnection(_opened.Task) { Problem = $"no node has answered yet at {_finder}" };
        Connection.ClientPorts = new(_uri, () => Fallback?.Cluster ?? _finder.DescribeCluster());
        _reporter = new(Connection, $"{_finder}", logger, time);
        _loggers.Rejected = rejection => _reporter.ReportRejection(rejection.Message);
        _retry = new(Connection, _finder, loggers.CreateLogger<ConnectionRetry>(), time);
        _finder.Connector.GetSeenRevision = () => Connection.GetLatestRevision();
        _ = Connection.Progress.MeasureStallsAsync(() => !_opened.Task.IsCompleted && !Connection.IsClosed);
        _opening = Task.Run(OpenAsync);
    }

    public ClusterConnection Connection { get; }

    /// <summary>Gets the transport that replaces Orleans, or null. It does not change after the first connection.</summary>
    public TcpTransport? Fallback { get; private set; }

    /// <summary>Gets the cluster's grain factory. It is available once the client is connected.</summary>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    /// <exception cref="NotSupportedException">The client uses TCP.</exception>
    public IGrainFactory Grains => Fallback is null
        ? (_services ?? throw new ObjectDisposedException(nameof(DoozerClient))).GetRequiredService<IGrainFactory>()
        : throw new NotSupportedException($"{Connection.FallbackNotice} For those, open the register and gateway ports.");

    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await _opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await CloseAsync().ConfigureAwait(false);
        if (_prepared is { IsFaulted: false })
        {
            var unused = await _prepared.ConfigureAwait(false);
            await unused.DisposeAsync().ConfigureAwait(false);
        }

        if (Fallback is not null)
        {
            await Fallback.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task CloseAsync()
    {
        if (_services is { } services)
        {
            _services = null;
            foreach (var service in services.GetServices<IHostedService>())
            {
                await service.StopAsync(CancellationToken.None).ConfigureAwait(false);
            }

            await services.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task OpenAsync()
    {
        while (true)
        {
            try
            {
                // Both steps mostly compile code, so a new process gains from running them side by side.
                _prepared ??= Task.Run(CreateServices);
                var cluster = await _finder.FindAsync(_stop.Token).ConfigureAwait(false);
                Advance(ConnectionStep.Found);
                _services = await Interlocked.Exchange(ref _prepared, null).ConfigureAwait(false);
                _services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId = cluster.ClusterName;
                var services = _services.GetServices<IHostedService>().ToList();
                Advance(ConnectionStep.Prepared);
                foreach (var service in services)
                {
                    await service.StartAsync(_stop.Token).ConfigureAwait(false);
                }

                // The defaults are restored so that an unresponsive gateway is abandoned quickly from now on.
                _services.GetRequiredService<IOptions<ConnectionOptions>>().Value.OpenConnectionTimeout =
                    ConnectionOptions.DEFAULT_OPENCONNECTION_TIMEOUT;
                _services.GetRequiredService<IOptions<TypeManagementOptions>>().Value.TypeMapRefreshInterval =
                    new TypeManagementOptions().TypeMapRefreshInterval;
                _loggers.Rejected = null;
                _reporter.Report(new(IsConnected: true, []));
                _opened.SetResult();
                return;
            }
            catch (Exception exception) when (!_stop.IsCancellationRequested)
            {
                await CloseAsync().ConfigureAwait(false);
                if (exception is IOException and not NodeNotReadyException && await TryFallBackAsync().ConfigureAwait(false))
                {
                    return;
                }

                if (!await _retry.ShouldRetryConnectionAttempt(exception, _stop.Token).ConfigureAwait(false))
                {
                    // The cluster is the wrong one or has another secret. An operator may fix that, so retries continue.
                    _reporter.Refuse(exception.Message);
                    await Task.Delay(WrongClusterDelay, _time, _stop.Token).ConfigureAwait(false);
                }
            }
        }
    }

    /// <summary>Connects over TCP if a client port answers and no register does.</summary>
    private async Task<bool> TryFallBackAsync()
    {
        if (!await TcpTransport.ProbeAsync(_uri, _probing.Store, _time, _stop.Token).ConfigureAwait(false))
        {
            return false;
        }

        // The cluster may have started since the registers were asked. A node opens its register before it serves clients.
        var registers = await _finder.AskAsync(asksAll: true).WaitAsync(_stop.Token).ConfigureAwait(false);
        if (registers.IsConnected || registers.Failures.Any(failure => failure.Kind != FailureKind.Unreachable))
        {
            return false;
        }

        Advance(ConnectionStep.Found);
        ConnectionReporter.ReportFallback(Connection, $"{_finder}", _logger);
        Fallback = TcpTransport.Open(_uri, _probing.Store, Connection, _logger, _time);
        await Fallback.Opened.WaitAsync(_stop.Token).ConfigureAwait(false);
        _opened.SetResult();
        return true;
    }

    /// <summary>Reads a replacement cluster's revision through a separate client, before anything is written there.</summary>
    private async Task<Revision> GetRevisionAsync(string node, ClusterTable table)
    {
        var ownName = _services?.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId ?? table.ClusterName;

        // The pinned cluster may still serve through open gateway connections, although none of its registers answers.
        var isOwnAlive = _hasGateway && await TryReadAsync(new(Grains, _probing)).ConfigureAwait(false) is not null;
        if (isOwnAlive || table.ClusterName != ownName)
        {
            throw new IOException($"{node} belongs to another cluster, '{table.ClusterName}' ({table.ClusterId})");
        }

        var other = DoozerClient.Connect($"doozer:?ca={Uri.EscapeDataString(node)}", _probing, NullLoggerFactory.Instance, _time);
        return await TryReadAsync(other).ConfigureAwait(false) ?? throw new IOException($"the cluster at {node} does not answer");

        async Task<Revision?> TryReadAsync(DoozerClient client)
        {
            await using var closing = client.ConfigureAwait(false);
            Task<Revision> reading = client.RevisionAsync(cancellationToken: _stop.Token);
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return reading.IsCompletedSuccessfully ? reading.Result : null;
        }
    }

    /// <summary>Creates the container, with the services that do not depend on the cluster's name.</summary>
    private ServiceProvider CreateServices()
    {
        var services = new ServiceCollection();
        services.AddSingleton<ILoggerFactory>(_loggers);
        services.AddOrleansClient(client => client.UseGateways(_ => _finder, ClusterOptions.DefaultClusterId, _identity));
        services.Configure<ConnectionOptions>(options => options.OpenConnectionTimeout = InitialConnectTimeout);
        services.Configure<TypeManagementOptions>(options => options.TypeMapRefreshInterval = InitialRefreshInterval);
        services.AddSingleton<IClientConnectionRetryFilter>(_retry);
        services.AddSingleton<GatewayCountChangedHandler>((_, gateways) => OnGatewayCountChanged(gateways));
        var provider = services.BuildServiceProvider();
        provider.GetRequiredService<Serializer>();
        return provider;
    }

    private void Advance(ConnectionStep step) => Connection.Progress.Advance(step, _time.GetTimestamp());

    /// <summary>Orleans connects to gateways on demand, so its last connection may close while other nodes are healthy.</summary>
    private void OnGatewayCountChanged(GatewayCountChangedEventArgs gateways)
    {
        Connection.OnGatewayCountChanged(gateways);
        Advance(ConnectionStep.Reached);
        _hasGateway = gateways.NumberOfConnectedGateways > 0;
        if (!_hasGateway && !_stop.IsCancellationRequested)
        {
            _ = _finder.AskAsync(asksAll: true);
        }
    }

    /// <summary>Passes on what the registers report. While a gateway serves, only another cluster is a reason to fail.</summary>
    private void OnReported(ConnectionStatus status)
    {
        var isOutage = !_hasGateway && !status.HasWaitingNode;
        var matters = status.IsConnected || isOutage || status.Refusal?.Node is not null;
        if (matters && _opened.Task.IsCompleted && !_stop.IsCancellationRequested)
        {
            _reporter.Report(status);
        }
    }
}
