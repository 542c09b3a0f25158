using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>
/// Assembles and runs the parts that a node has besides its stores, for doozerd and embedded silos alike. The silo's lifecycle
/// drives all steps. A host that waits for its cluster before it has a silo takes the first two steps early.
/// </summary>
internal sealed class NodeAssembly : IAsyncDisposable
{
    public const string Starting = "the node is starting";

    private readonly NodeHost _host;
    private readonly NodeSettings _settings;
    private readonly ViewerNode _viewer;
    private readonly NodeIdentity _identity;
    private readonly NodeJournal _journal;
    private readonly NodeFault _fault;
    private readonly RegisterNode? _register;
    private readonly ClientListener _clients;
    private readonly DamageMonitor? _damage;
    private StartupReporter? _reporter;
    private IdentityMonitorRunner? _monitor;
    private volatile IStoreNode? _store;
    private volatile StoreHosts? _serving;

    /// <summary>Creates the parts before the register starts. With another membership provider, there is no register.</summary>
    public NodeAssembly(
        NodeHost host, NodeSettings settings, ViewerNode viewer, NodeIdentity identity, NodeJournal journal, NodeFault fault,
        RegisterNode? register = null)
    {
        _host = host;
        _settings = settings;
        _viewer = viewer;
        _identity = identity;
        _journal = journal;
        _fault = fault;
        _register = register;
        _clients = new(settings, host.Logging);
        IsNew = host.IsRestored || identity.ClusterId is null;
        register?.Options.DescribeVoting = stop =>
            VotingReports.CreateAsync(identity, journal.Journal, settings.Stores, _serving?.All ?? [], TimeProvider.System, stop);
        if (identity.Directory is { } directory)
        {
            _damage = new(host, settings, directory, journal.Journal, fault);
            if (directory.MustJoin)
            {
                register?.Options.CreateCluster = null;
                host.Warn(JoinMarker.Describe(directory.Path));
            }
        }

        // An application that handles claims itself keeps that decision.
        if (register is { Options.Displaces: null })
        {
            register.Options.ClusterAge = () =>
                ClusterAge.Of(_store is { HasJoined: true } store ? store.Current : null, IsNew, TimeProvider.System);
        }
    }

    /// <summary>Gets whether the node had no cluster before this start.</summary>
    public bool IsNew { get; }

    /// <summary>Adds a node to a silo whose services include <see cref="NodeHost"/> and <see cref="NodeSettings"/>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        ServingState.AddTo(services);
        services.TryAddSingleton<NodeAssembly>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, Steps>());
        services.AddHostedService<SecurityMonitor>();
        services.TryAddSingleton<SoleCopyMonitor>();
        services.AddHostedService(provider => provider.GetRequiredService<SoleCopyMonitor>());
        services.TryAddSingleton(
            provider => StatusHooks.Create(provider, provider.GetRequiredService<NodeAssembly>().ListNotices));
        services.TryAddSingleton<IResumeCheck>(provider => new RegisterResumeCheck(provider.GetService<RegisterNode>()));
    }

    /// <summary>Adds this node, which was created before its silo, to that silo.</summary>
    public void AttachTo(IServiceCollection services) => AddTo(services
        .AddSingleton(this).AddSingleton(_host).AddSingleton(_settings).AddSingleton(_viewer)
        .AddSingleton(_identity).AddSingleton(_journal).AddSingleton(_fault));

    /// <summary>Begins to report what the node waits for, unless it already does.</summary>
    public void ReportStartup(string waitsFor) => _reporter ??= new(
        _settings, StartupReporter.CreateStartupState(_settings, _identity, () => _journal.Journal.IsFull, waitsFor),
        _clients, _viewer, TimeProvider.System, _host.Warn, _register);

    /// <summary>
    /// Makes the node stop when it meets a cluster that has replaced its own, or must replace itself. The register must have
    /// started.
    /// </summary>
    public void MonitorIdentity()
    {
        _damage?.Start();
        if (_register is not null)
        {
            _monitor ??= new(_register, _fault);
        }
    }

    /// <summary>Stops all parts. A host that fails to start is disposed without being stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_reporter is not null)
        {
            await _reporter.DisposeAsync();
        }

        if (_damage is not null)
        {
            await _damage.DisposeAsync();
        }

        await _clients.DisposeAsync();
        if (Interlocked.Exchange(ref _monitor, null) is { } monitor)
        {
            await monitor.DisposeAsync();
        }
    }

    private IEnumerable<string> ListNotices() => _host.Notices().Concat(_damage?.ListNotices() ?? []);

    private async Task ServeAsync(IServiceProvider silo, CancellationToken cancellationToken)
    {
        _store = silo.GetRequiredService<IStoreNodes>().Get(_settings.Stores[0]);
        _serving = silo.GetRequiredService<StoreHosts>();
        await _reporter!.DisposeAsync();
        try
        {
            await _clients.ServeAsync(_reporter.Startup, silo, cancellationToken);
        }
        catch (Exception exception) when (exception is IOException or SocketException)
        {
            throw _host.CreateListenError($"cannot listen on {_settings.Listen}: {exception.GetBaseException().Message}");
        }
    }

    /// <summary>Admits clients once the stores are active, and drains them before the stores stop.</summary>
    private sealed class Steps(NodeAssembly node, IServiceProvider silo) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle)
        {
            lifecycle.Subscribe(nameof(StartupReporter), NodeStages.Listeners, Report);
            lifecycle.Subscribe(
                nameof(IdentityMonitorRunner), NodeStages.IdentityMonitor, Monitor, _ => node.DisposeAsync().AsTask());

            // The listener's tasks must not inherit the lifecycle's single-threaded scheduler.
            lifecycle.Subscribe(
                NodeStages.Step(nameof(ClientListener)), NodeStages.Serving,
                token => Task.Run(() => node.ServeAsync(silo, token), token), node._clients.StopAsync);
        }

        private Task Report(CancellationToken cancellationToken)
        {
            node.ReportStartup(Starting);
            return Task.CompletedTask;
        }

        private Task Monitor(CancellationToken cancellationToken) => Task.Run(node.MonitorIdentity, cancellationToken);
    }
}
