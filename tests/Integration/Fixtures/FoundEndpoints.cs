using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>The result of resolving a service.</summary>
internal sealed class FoundEndpoints : IServiceEndpointBuilder
{
    public IList<ServiceEndpoint> Endpoints { get; } = [];

    public IFeatureCollection Features { get; } = new FeatureCollection();

    public List<IChangeToken> Tokens { get; } = [];

    public static async Task<FoundEndpoints> FindAsync(KnownEndpoints known, string service)
    {
        var result = new FoundEndpoints();
        await using var provider = new EndpointProvider(known, service, null, []);
        await provider.PopulateAsync(result, default);
        return result;
    }

    public void AddChangeToken(IChangeToken changeToken) => Tokens.Add(changeToken);
}
