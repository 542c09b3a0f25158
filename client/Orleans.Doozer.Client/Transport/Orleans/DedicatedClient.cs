using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer;

/// <summary>
/// An Orleans client in its own service container. This lets any application use a store, including a silo of another cluster,
/// whose container cannot hold a second client. It connects in the background without a time limit, and learns the cluster's
/// name from the nodes.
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
    private readonly IReadOnlyList<NodeAddress> _nodes;
    private readonly DoozerClientOptions _options;
    private readonly ClusterIdentity? _identity;
    private readonly QuietLoggers _loggers;
    private readonly ILogger _logger;
    private readonly ILogger<ConnectionRetry> _retryLogger;
    private readonly TimeProvider _time;
    private readonly GatewayFinder _finder;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _opening;
    private ServiceProvider? _services;
    private bool _isConnected;

    /// <exception cref="ArgumentException">The URI or the secret is invalid.</exception>
    public DedicatedClient(string uri, DoozerClientOptions options, ILoggerFactory loggers, TimeProvider? time)
    {
        ArgumentNullException.ThrowIfNull(uri);
        DoozerUri address;
        try
        {
            address = ClusterAddress.Parse(uri);
            _nodes = ClusterAddress.RegistersOf(address);
            _identity = options.Identity.Open();
        }
        catch (FormatException exception)
        {
            throw new ArgumentException(exception.Message, exception);
        }

        (_options, _loggers) = (options, new(loggers));
        (_logger, _time) = (loggers.CreateLogger<DoozerClient>(), time ?? TimeProvider.System);
        Connection = new ClusterConnection(_opened.Task) { Problem = $"no node has answered yet at {Nodes}" };
        _retryLogger = loggers.CreateLogger<ConnectionRetry>();
        _finder = new GatewayFinder(
            _nodes, (node, onHello) => MembershipRegisterClient.QueryAsync(node, _identity, onHello), _logger)
        {
            ClusterName = address.ClusterName,
            ContinuesRevisions = ContinuesRevisionsAsync,
            Connected = OnConnected,
        };
        _ = Connection.MeasureStallsAsync();
        _opening = Task.Run(OpenAsync);
    }

    public ClusterConnection Connection { get; }

    private string Nodes => string.Join(", ", _nodes.Select(node => node.Name));

    /// <summary>Gets the cluster's grain factory. It is available once the client is connected.</summary>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    public IGrainFactory Grains =>
        (_services ?? throw new ObjectDisposedException(nameof(DoozerClient))).GetRequiredService<IGrainFactory>();

    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await _opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await CloseAsync().ConfigureAwait(false);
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
        var retry = new ConnectionRetry(Connection, _finder, _retryLogger, _time);
        while (true)
        {
            try
            {
                var cluster = await _finder.FindAsync(_stop.Token).ConfigureAwait(false);
                Advance(ConnectionStep.Found);
                _services = CreateServices(cluster.ClusterName, retry);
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
                Connection.ClearRefusal();
                Advance(ConnectionStep.Open);
                _opened.SetResult();
                return;
            }
            catch (Exception exception) when (!_stop.IsCancellationRequested)
            {
                await CloseAsync().ConfigureAwait(false);
                if (!await retry.ShouldRetryConnectionAttempt(exception, _stop.Token).ConfigureAwait(false))
                {
                    // The cluster is the wrong one or has another secret. An operator may fix that, so retries continue.
                    Connection.Refuse(exception.Message);
                    _logger.Refused(exception.Message);
                    await Task.Delay(WrongClusterDelay, _time, _stop.Token).ConfigureAwait(false);
                }
                else
                {
                    Connection.ClearRefusal();
                }
            }
        }
    }

    /// <summary>
    /// Determines whether a replacement cluster's revisions continue above all that this client has seen, as they do after a
    /// restore. Otherwise, acknowledged writes are missing there. The check runs before anything is written to that cluster.
    /// </summary>
    private async Task<bool> ContinuesRevisionsAsync(NodeAddress node, ClusterTable table)
    {
        if (_finder.Pin.HasRejected(table.ClusterId)
            || (Connection.OutageReason is null && _opened.Task.IsCompleted
                && await IsPinnedClusterAliveAsync().ConfigureAwait(false)))
        {
            return false;
        }

        var options = new DoozerClientOptions
        {
            Store = _options.Store,
            Identity = _options.Identity,
            RequestTimeout = ProbeTimeout,
        };
        var uri = $"doozer:?ca={Uri.EscapeDataString(node.Name)}";
        var other = DoozerClient.Connect(uri, options, NullLoggerFactory.Instance, _time);
        await using (other.ConfigureAwait(false))
        {
            try
            {
                var revision = await other.RevisionAsync(cancellationToken: _stop.Token).ConfigureAwait(false);
                if (_finder.Pin.CheckReplacement(node.Name, table.ClusterId, revision, Connection.GetLatestRevision())
                    is not { } problem)
                {
                    _logger.Replaced(Nodes, table.ClusterId);
                    return true;
                }

                Connection.Refuse(problem);
                _logger.Refused(problem);
                return false;
            }
            catch (Exception exception) when (exception is DoozerException or OperationCanceledException)
            {
                throw new IOException(exception.Message, exception);
            }
        }
    }

    /// <summary>
    /// Checks whether the pinned cluster still answers. Orleans does not report a lost gateway if its node restarts quickly.
    /// </summary>
    private async Task<bool> IsPinnedClusterAliveAsync()
    {
        var answer = Connection.CheckQuorum();
        var first = await Task.WhenAny(answer, Task.Delay(ProbeTimeout, _time, _stop.Token)).ConfigureAwait(false);
        return first == answer && await answer.ConfigureAwait(false);
    }

    private ServiceProvider CreateServices(string clusterName, ConnectionRetry retry)
    {
        var services = new ServiceCollection();
        services.AddSingleton<ILoggerFactory>(_loggers);
        services.AddOrleansClient(client => client.UseGateways(_ => _finder, clusterName, _identity));
        services.Configure<ConnectionOptions>(options => options.OpenConnectionTimeout = InitialConnectTimeout);
        services.Configure<TypeManagementOptions>(options => options.TypeMapRefreshInterval = InitialRefreshInterval);
        services.AddSingleton<IClientConnectionRetryFilter>(retry);
        services.AddSingleton<GatewayCountChangedHandler>((_, gateways) =>
        {
            Connection.OnGatewayCountChanged(gateways);
            OnGatewayCountChanged(gateways);
        });
        return services.BuildServiceProvider();
    }

    private void Advance(ConnectionStep step) => Connection.Advance(step, _time.GetTimestamp());

    private void OnGatewayCountChanged(GatewayCountChangedEventArgs gateways)
    {
        if (_stop.IsCancellationRequested || gateways.NumberOfConnectedGateways >= gateways.PreviousNumberOfConnectedGateways)
        {
            return;
        }

        // Orleans also counts connections to gateways that turn out to be another cluster's.
        if (gateways.NumberOfConnectedGateways == 0 && Interlocked.Exchange(ref _isConnected, false))
        {
            _ = CheckForOutageAsync();
        }
    }

    /// <summary>
    /// Checks whether the cluster is really unreachable. Orleans connects to gateways on demand, so its last connection may close
    /// while other nodes are healthy, for example after they have restarted.
    /// </summary>
    private async Task CheckForOutageAsync()
    {
        var isReachable = await _finder.IsAnyNodeReachableAsync().ConfigureAwait(false);
        if (Volatile.Read(ref _isConnected) || _stop.IsCancellationRequested)
        {
            return;
        }

        if (isReachable)
        {
            Volatile.Write(ref _isConnected, true);
        }
        else
        {
            Connection.OutageReason = $"the cluster at {Nodes} is unreachable";
            _logger.Lost(Nodes);
        }
    }

    private void OnConnected()
    {
        if (!Interlocked.Exchange(ref _isConnected, true))
        {
            Advance(ConnectionStep.Reached);
            Connection.OutageReason = null;
            Connection.ClearRefusal();
            _logger.Connected(Nodes);
        }
    }
}
