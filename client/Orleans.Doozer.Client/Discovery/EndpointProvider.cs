using System.Net;
using Microsoft.Extensions.ServiceDiscovery;

namespace Orleans.Doozer;

/// <summary>Provides the currently known endpoints of one service.</summary>
/// <param name="cache">The addresses of all services.</param>
/// <param name="service">The service's name.</param>
/// <param name="endpoint">The endpoint's name, as in <c>http://_admin.shop</c>, or null for the default endpoint.</param>
/// <param name="schemes">The schemes that the caller accepts, in order of preference; empty if unspecified.</param>
internal sealed class EndpointProvider(KnownEndpoints cache, string service, string? endpoint, IReadOnlyList<string> schemes)
    : IServiceEndpointProvider
{
    private bool _hadAddresses;

    public async ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
    {
        if (endpoints.Endpoints.Count > 0)
        {
            // An earlier provider, such as the application's configuration, takes precedence.
            return;
        }

        var addresses = await ReadAsync(string.IsNullOrEmpty(endpoint) ? service : $"_{endpoint}.{service}").ConfigureAwait(false);
        if (addresses.Count == 0 && !string.IsNullOrEmpty(endpoint))
        {
            // An unnamed endpoint is addressed by its scheme.
            addresses = (await ReadAsync(service).ConfigureAwait(false)).FindAll(address => address.Scheme == endpoint);
        }

        if (addresses.Count == 0 && _hadAddresses)
        {
            cache.LogNoInstance(service);
        }

        _hadAddresses = addresses.Count > 0;
        var scheme = schemes.FirstOrDefault(scheme => addresses.Any(address => address.Scheme == scheme));
        foreach (var address in addresses.Where(address => schemes.Count == 0 || address.Scheme == scheme))
        {
            cache.ProxyPaths.Check(service, address);
            endpoints.Endpoints.Add(EndpointOf(address));
        }

        async Task<List<Uri>> ReadAsync(string name)
        {
            var (found, changed) = await cache.ReadAsync(name, cancellationToken).ConfigureAwait(false);
            endpoints.AddChangeToken(changed);
            return found;
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Creates an endpoint, as a full URI if it must carry a path or identify one of several schemes.</summary>
    private ServiceEndpoint EndpointOf(Uri address)
    {
        if ((address.AbsolutePath.Length > 1 || schemes.Count > 1)
            && ServiceEndpoint.TryParse(address.AbsoluteUri, out var whole))
        {
            return whole;
        }

        var port = Math.Max(address.Port, 0);
        return ServiceEndpoint.Create(IPAddress.TryParse(address.DnsSafeHost, out var ip)
            ? new IPEndPoint(ip, port)
            : new DnsEndPoint(address.DnsSafeHost, port));
    }
}
