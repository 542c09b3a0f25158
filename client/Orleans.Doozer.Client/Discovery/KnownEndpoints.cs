using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace Orleans.Doozer;

/// <summary>
/// The addresses of all services, always at hand. Every HTTP call of an application asks here, also one to a host that is no service of this cluster. So
/// none may wait for the cluster: while that is away, the last addresses count.
/// </summary>
internal sealed partial class KnownEndpoints(
    IDoozer doozer,
    ILogger<KnownEndpoints> logger,
    TimeProvider? time = null,
    IOptions<ServiceDiscoveryOptions>? options = null,
    Func<string, CancellationToken, Task<string?>>? describeHost = null)
    : IServiceEndpointProviderFactory, IDisposable
{
    // An application that starts together with its cluster finds its services at the first attempt.
    private static readonly TimeSpan FirstPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private ILookup<string, Uri> _addresses = AddressesIn([]);
    private CancellationTokenSource _changed = new();
    private Task? _known;
    private Task? _first;
    private bool _isKnown;

    /// <summary>Whether the cluster has ever said where the services are.</summary>
    public bool IsKnown => Volatile.Read(ref _isKnown);

    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        IReadOnlyList<string> schemes = options?.Value is { AllowAllSchemes: false, AllowedSchemes: var allowed }
            ? [.. query.IncludedSchemes.Intersect(allowed, StringComparer.OrdinalIgnoreCase)]
            : query.IncludedSchemes;
        provider = schemes.Count > 0 || query.IncludedSchemes.Count == 0 ? new EndpointProvider(this, query.ServiceName, query.EndpointName, schemes) : null;
        return provider is not null;
    }

    /// <summary>Where the processes of each service are, and what tells that this has changed.</summary>
    public async Task<(ILookup<string, Uri> Addresses, IChangeToken Changed)> ReadAsync(CancellationToken cancellationToken)
    {
        await FirstAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        lock (_lock)
        {
            return (_addresses, new CancellationChangeToken(_changed.Token));
        }
    }

    /// <summary>While nobody knows the services yet, a name may be that of a host. If there is none either, the reason is the cluster, and not that name.</summary>
    /// <exception cref="HttpRequestException">Nobody knows the name: of the type that an HTTP call throws for an unknown host, so whoever tries such a call again does so here too.</exception>
    public async Task RequireHostAsync(string service, CancellationToken cancellationToken)
    {
        if (!IsKnown && await (describeHost ?? DescribeHostAsync)(service, cancellationToken).ConfigureAwait(false) is { } problem)
        {
            var reason = doozer is DoozerClient client ? client.Trouble : "it has not answered yet";
            throw new HttpRequestException(
                HttpRequestError.NameResolutionError, $"Cannot resolve the service '{service}' through the cluster: {reason}. "
                    + $"There is no host of that name either: {problem}");
        }
    }

    /// <summary>Follows the addresses from now on, and is over when they are known.</summary>
    public Task KnownAsync()
    {
        lock (_lock)
        {
            if (_known is null)
            {
                var known = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _ = Task.Run(() => FollowAsync(known));
                _known = known.Task;
            }

            return _known;
        }
    }

    public void Dispose() => _stop.Cancel();

    private static async Task<string?> DescribeHostAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await Dns.GetHostAddressesAsync(name, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (SocketException exception)
        {
            return exception.Message;
        }
    }

    /// <summary>Begins with the first question, and is over when the addresses are known, or have been waited for long enough.</summary>
    private Task FirstAsync()
    {
        lock (_lock)
        {
            return _first ??= WaitAsync(KnownAsync());
        }
    }

    private async Task WaitAsync(Task known)
    {
        if (await Task.WhenAny(known, Task.Delay(FirstPatience, time ?? TimeProvider.System, _stop.Token)).ConfigureAwait(false) != known)
        {
            LogNothingKnown();
        }
    }

    private async Task FollowAsync(TaskCompletionSource known)
    {
        string? told = null;
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await foreach (var state in doozer.FollowAsync(ServiceFiles.Root + "/**", _stop.Token).ConfigureAwait(false))
                {
                    Take(state);
                    known.TrySetResult();
                    told = null;
                }
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (DoozerException exception)
            {
                if (told != exception.Message)
                {
                    LogUnknown(told = exception.Message);
                }

                await Task.Delay(Pause, time ?? TimeProvider.System, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private void Take(DoozerState state)
    {
        var addresses = AddressesIn(state.Files.Values);
        CancellationTokenSource changed;
        lock (_lock)
        {
            (_addresses, _isKnown, changed, _changed) = (addresses, true, _changed, new());
        }

        changed.Cancel();
    }

    /// <summary>By the names of the services. A URI has its host in small letters, however it was written.</summary>
    private static ILookup<string, Uri> AddressesIn(IEnumerable<DoozerEntry> files) => files
        .Where(file => Uri.TryCreate(file.Text, UriKind.Absolute, out var address) && ServiceAddress.Describe(address) is null)
        .ToLookup(file => ServiceFiles.NameOf(file.Path), file => new Uri(file.Text), StringComparer.OrdinalIgnoreCase);

    [LoggerMessage(2, LogLevel.Warning,
        "Service endpoints have not been loaded from the cluster yet. Until then, http://NAME resolves to the host of that "
        + "name, if there is one.")]
    private partial void LogNothingKnown();

    [LoggerMessage(1, LogLevel.Warning, "The addresses of other services may be stale: {Reason}")]
    private partial void LogUnknown(string reason);
}
