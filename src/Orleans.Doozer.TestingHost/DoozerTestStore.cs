using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.TestingHost;

/// <summary>
/// A store of a <see cref="DoozerTestCluster"/>. Its data, clock and faults are its own, so tests with a store each can run in
/// parallel. Each wait throws a <see cref="TimeoutException"/> after <see cref="DoozerTestClusterOptions.StartTimeout"/>.
/// </summary>
public sealed partial class DoozerTestStore : IAsyncDisposable
{
    private readonly DoozerTestCluster _cluster;
    private readonly ConcurrentQueue<ClientPortSet> _ports = [];
    private readonly ConcurrentQueue<DoozerClient> _clients = [];
    private readonly Lazy<DoozerClient> _client;
    private int _isDisposed;

    internal DoozerTestStore(DoozerTestCluster cluster, StoreReplicas replicas)
    {
        _cluster = cluster;
        Replicas = replicas;
        Ports = new(cluster, replicas, isPublished: IsDefault, token: null);
        _ports.Enqueue(Ports);
        _client = new(() => Own(new(cluster.ClusterClient, CreateClientOptions(options => options.Store = Name))));
    }

    /// <summary>Gets the name by which grains and Orleans clients select the store.</summary>
    public string Name => Replicas.Name;

    /// <summary>Gets the URI at which an unchanged application finds this store as its default store.</summary>
    public string ConnectionString => Ports.ConnectionString;

    /// <summary>Gets the test's client. It uses the Orleans transport, and is disposed with the store.</summary>
    public IDoozer Client => _client.Value;

    /// <summary>Gets a provider that adds an application's log to the store's, from the level Information.</summary>
    public ILoggerProvider LoggerProvider => Replicas.Loggers;

    internal StoreReplicas Replicas { get; }

    internal ClientPortSet Ports { get; }

    private bool IsDefault => Name == StoreReplicas.DefaultName;

    /// <summary>Creates a separate network path to the store, with its own connection string and client.</summary>
    /// <param name="configure">Configures <see cref="DoozerTestConnection.Client"/>.</param>
    /// <param name="token">
    /// A result of <see cref="CreateTokenAsync"/>. Clients on this path then have only its permissions, without presenting it.
    /// </param>
    public DoozerTestConnection Connect(Action<DoozerClientOptions>? configure = null, string? token = null)
    {
        ThrowIfDisposed();
        var certificate = token is null ? null : AccessToken.Parse(token).CreateCertificate();
        var ports = new ClientPortSet(_cluster, Replicas, isPublished: false, certificate);
        _ports.Enqueue(ports);
        var options = CreateClientOptions(configure);
        options.SinglePort = true;
        return new(ports, () => Own(DoozerClient.Connect(ports.ConnectionString, options, Replicas.Loggers)));
    }

    /// <summary>Creates an access token for this store, as <c>doozer access add</c> does.</summary>
    /// <param name="name">The token's name.</param>
    /// <param name="services">The services whose locks, jobs and settings it may use (<c>--for</c>).</param>
    /// <param name="read">The globs that it may read (<c>--read</c>).</param>
    /// <param name="write">The globs that it may read and write (<c>--write</c>).</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The token, for <see cref="Connect"/>, <see cref="IdentitySettings.Token"/> or <c>DOOZER_TOKEN</c>.</returns>
    public async Task<string> CreateTokenAsync(
        string name,
        IReadOnlyList<string>? services = null,
        IReadOnlyList<string>? read = null,
        IReadOnlyList<string>? write = null,
        CancellationToken cancellationToken = default)
    {
        var token = AccessToken.Create(name, _cluster.Identity);
        string[] reads = [.. read ?? [], .. ServiceGlobs.Reads(services ?? [])];
        string[] writes = [.. write ?? [], .. ServiceGlobs.Writes(services ?? [])];
        Array.ForEach([.. reads, .. writes], (string glob) => Glob.Parse(glob));
        var entry = new AccessEntry(token.Key, reads, writes, Operates: false);
        await Client.SetAsync(AccessEntry.PathOf(name), entry.ToString(), Revision.Missing, cancellationToken);
        return token.ToString();
    }

    /// <summary>Waits until an application has a setting's value, and its listeners and options have been updated.</summary>
    /// <param name="application">The application's services.</param>
    /// <param name="key">The configuration key, such as <c>Prices:Discount</c>.</param>
    /// <param name="value">The value, or null to wait for the setting's removal.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task WaitForSettingAsync(
        IServiceProvider application, string key, string? value, CancellationToken cancellationToken = default) =>
        WaitForSettingAsync(application.GetRequiredService<IConfiguration>(), key, value, cancellationToken);

    /// <summary>Waits until a root configuration has a setting's value, and has notified its listeners.</summary>
    public Task WaitForSettingAsync(
        IConfiguration configuration, string key, string? value, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var providers = DoozerConfigurationProvider.FindAll(configuration);
        return WaitAsync(
            () => configuration[key] == value && !providers.Any(each => each.IsReloading),
            () => $"the setting '{key}' is '{configuration[key]}', not '{value}'; check the key, the file's path, and that the "
                + "application has this store's connection string",
            cancellationToken);
    }

    /// <summary>Waits until a condition holds, such as the application's reaction to a fault.</summary>
    /// <param name="condition">The condition.</param>
    /// <param name="description">The condition's text for the timeout's message, which the compiler supplies.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task UntilAsync(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string? description = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return UntilAsync(() => Task.FromResult(condition()), description, cancellationToken);
    }

    /// <inheritdoc cref="UntilAsync(Func{bool}, string, CancellationToken)"/>
    public Task UntilAsync(
        Func<Task<bool>> condition,
        [CallerArgumentExpression(nameof(condition))] string? description = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return _cluster.WaitAsync(condition, () => $"this condition does not hold: {description}", cancellationToken);
    }

    /// <summary>Closes the store's clients and ports, and discards its data. The default store lasts until its cluster stops.
    /// </summary>
    public ValueTask DisposeAsync() => IsDefault ? default : new(CloseAsync());

    internal async Task CloseAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
        {
            return;
        }

        // A client behind a partition would wait for the release of its locks.
        RemovePartitions();
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        foreach (var ports in _ports)
        {
            ports.Dispose();
        }

        _cluster.Forget(this);
        await Replicas.CloseAsync();
    }

    internal async Task RemoveNodeAsync(DoozerTestNode node, bool isGraceful)
    {
        await Replicas.RemoveAsync(node, isGraceful);
        Disconnect(node.Index);
    }

    internal void OnGatewayCountChanged(GatewayCountChangedEventArgs gateways)
    {
        if (_client.IsValueCreated)
        {
            _client.Value.Connection.OnGatewayCountChanged(gateways);
        }
    }

    private DoozerClientOptions CreateClientOptions(Action<DoozerClientOptions>? configure)
    {
        // Credentials in the environment belong to a real cluster.
        var options = new DoozerClientOptions { Identity = new() };
        _cluster.Options.ConfigureDoozerClient?.Invoke(options);
        options.Store = StoreReplicas.DefaultName;
        configure?.Invoke(options);
        return options;
    }

    private DoozerClient Own(DoozerClient client)
    {
        ThrowIfDisposed();
        _clients.Enqueue(client);
        return client;
    }

    private Task WaitAsync(Func<bool> condition, Func<string> describe, CancellationToken cancellationToken)
    {
        ThrowIfDisposed();
        return _cluster.WaitAsync(() => Task.FromResult(condition()), describe, cancellationToken);
    }

    private void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(Volatile.Read(ref _isDisposed) != 0, this);
}
