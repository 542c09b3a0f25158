using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace Orleans.Doozer;

/// <summary>
/// Caches the addresses of all services. Every HTTP call of the application consults this cache, including calls to hosts that
/// are not registered services, so lookups must not depend on the cluster. During an outage, the last known addresses are used.
/// </summary>
internal sealed partial class KnownEndpoints(
    IDoozer doozer,
    ILogger<KnownEndpoints> logger,
    TimeProvider? time = null,
    IOptions<ServiceDiscoveryOptions>? options = null,
    IServiceProviderIsService? registered = null)
    : IServiceEndpointProviderFactory, IDisposable
{
    // The names without an address share one change token, because an application may call any number of other hosts.
    private const string UnknownNames = "";

    // This wait lets an application that starts together with its cluster find its services on the first attempt.
    private static readonly TimeSpan InitialLoadTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly StallMonitor _stalls = new(time ?? TimeProvider.System, logger);
    private readonly Dictionary<string, CancellationTokenSource> _changed = new(StringComparer.OrdinalIgnoreCase);
    private ServiceAddresses _addresses = ServiceAddresses.Empty;
    private Task? _loaded;
    private Task? _initialWait;
    private bool _isLoaded;
    private volatile string? _error;

    /// <summary>Gets whether the addresses have been loaded from the cluster at least once.</summary>
    public bool IsLoaded => Volatile.Read(ref _isLoaded);

    /// <summary>Gets why the addresses are not updated although the cluster answers, or null if they are.</summary>
    public string? Error => _error ?? _stalls.Describe();

    /// <summary>Gets the warning about addresses that a proxy cannot use as they are.</summary>
    public ProxyPathWarning ProxyPaths { get; } = new(registered, logger);

    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        IReadOnlyList<string> schemes = options?.Value is { AllowAllSchemes: false, AllowedSchemes: var allowed }
            ? [.. query.IncludedSchemes.Intersect(allowed, StringComparer.OrdinalIgnoreCase)]
            : query.IncludedSchemes;
        provider = schemes.Count > 0 || query.IncludedSchemes.Count == 0
            ? new EndpointProvider(this, query.ServiceName, query.EndpointName, schemes)
            : null;
        return provider is not null;
    }

    /// <summary>Returns the addresses of a service, and a token that signals their next change.</summary>
    public async Task<(List<Uri> Addresses, IChangeToken Changed)> ReadAsync(string service, CancellationToken cancellationToken)
    {
        await WaitForInitialLoadAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        lock (_lock)
        {
            var key = TokenKeyOf(service);
            if (!_changed.TryGetValue(key, out var changed))
            {
                changed = new();
                _changed.Add(key, changed);
            }

            return ([.. _addresses[service]], new CancellationChangeToken(changed.Token));
        }
    }

    /// <summary>Returns why a name has no address in the cluster, or null if it has one.</summary>
    public string? DescribeMissing(string service)
    {
        if (!IsLoaded)
        {
            var reason = _error ?? (doozer as DoozerClient)?.UnavailableReason ?? "it has not answered yet";
            return $"Cannot resolve the service '{service}' through the cluster: {reason}";
        }

        return Volatile.Read(ref _addresses).Contains(service)
            ? null
            : $"No instance of a service '{service}' is announced in the cluster";
    }

    /// <summary>Starts watching the addresses if necessary. The task completes when they are first loaded.</summary>
    public Task EnsureLoadedAsync()
    {
        lock (_lock)
        {
            if (_loaded is null)
            {
                var loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _ = BackgroundWork.StartAsync(() => FollowAsync(loaded));
                _loaded = loaded.Task;
            }

            return _loaded;
        }
    }

    public void Dispose() => _stop.Cancel();

    /// <summary>Waits until the addresses are loaded, up to a timeout that starts with the first lookup.</summary>
    private Task WaitForInitialLoadAsync()
    {
        // YARP resolves its destinations before the host starts, and so before an Orleans client can connect. The change token
        // tells it when the addresses have arrived.
        if (!IsLoaded && doozer is DoozerClient client && client.Connection.IsUnstarted())
        {
            return Task.CompletedTask;
        }

        lock (_lock)
        {
            return _initialWait ??= WaitAsync(EnsureLoadedAsync());
        }
    }

    private async Task WaitAsync(Task loaded)
    {
        var timeout = Task.Delay(InitialLoadTimeout, time ?? TimeProvider.System, _stop.Token);
        if (await Task.WhenAny(loaded, timeout).ConfigureAwait(false) != loaded)
        {
            LogNothingKnown();
        }
    }

    private async Task FollowAsync(TaskCompletionSource loaded)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var addresses = ServiceAddresses.Empty;
                var isFirst = true;
                await foreach (var state in doozer.FollowAsync(ServiceFiles.Root + "/**", _stop.Token).ConfigureAwait(false))
                {
                    addresses = state.Changes.Aggregate(addresses, static (known, change) => known.Apply(change));
                    Publish(addresses, state.Changes, isFirst);
                    isFirst = false;
                    loaded.TrySetResult();
                    _error = null;
                }
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (DoozerException exception)
            {
                if (_error != exception.Message)
                {
                    LogUnknown(exception.Message);
                }

                _error = exception.Message;

                await Task.Delay(RetryDelay, time ?? TimeProvider.System, _stop.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private string TokenKeyOf(string service) => _addresses.Contains(service) ? service : UnknownNames;

    /// <summary>
    /// Replaces the addresses, and signals the services that have changed. The first state of a watch signals all, because its
    /// changes omit the deletions since the previous watch failed.
    /// </summary>
    private void Publish(ServiceAddresses addresses, IReadOnlyList<DoozerEvent> changes, bool isFirst)
    {
        List<CancellationTokenSource> changed = [];
        lock (_lock)
        {
            var keys = isFirst ? [.. _changed.Keys] : changes.Select(change => TokenKeyOf(ServiceFiles.NameOf(change.Path)));
            foreach (var key in keys)
            {
                if (_changed.Remove(key, out var source))
                {
                    changed.Add(source);
                }
            }

            _addresses = addresses;
            _isLoaded = true;
        }

        using var watch = _stalls.Watch(
            "the addresses of services are not updated, because a change listener does not return; do not block in listeners",
            StallMonitor.CallbackLimit);
        BackgroundWork.RunUnmarked(() => changed.ForEach(source => source.Cancel()));
    }

    [LoggerMessage(3, LogLevel.Warning, "The service '{Service}' has no instance left: all are stopped or unhealthy.")]
    public partial void LogNoInstance(string service);

    [LoggerMessage(2, LogLevel.Warning,
        "Service endpoints have not been loaded from the cluster yet. Until then, http://NAME resolves to the host of that "
        + "name, if there is one.")]
    private partial void LogNothingKnown();

    [LoggerMessage(1, LogLevel.Warning, "The addresses of other services may be stale: {Reason}")]
    private partial void LogUnknown(string reason);
}
