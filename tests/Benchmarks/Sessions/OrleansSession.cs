using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Benchmarks.Sessions;

/// <summary>A session that uses the client library over a dedicated Orleans client connected to every gateway.</summary>
internal sealed class OrleansSession : LibrarySession
{
    // This matches the default channel pool size of DoozerClient.
    private const int FrontDoors = 8;

    private readonly IHost _host;
    private readonly IStoreGrain[] _doors;
    private int _turn;

    private OrleansSession(IHost host)
        : base(host.Services.GetRequiredService<IDoozer>())
    {
        _host = host;
        var grains = host.Services.GetRequiredService<IGrainFactory>();
        _doors = [.. Enumerable.Range(0, FrontDoors).Select(index => grains.GetGrain<IStoreGrain>(StoreGrainKeys.Create(Doozer.Store, index)))];
    }

    /// <summary>Connects to the cluster. Fails if no membership register responds.</summary>
    public static async Task<OrleansSession> OpenAsync(
        IReadOnlyList<Endpoint> endpoints, string clusterName, CancellationToken cancellationToken)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.ClearProviders();
        builder.UseOrleansClient(client => client.UseDoozerClustering(Endpoint.ToUri(endpoints), clusterName).UseDoozer());
        var host = builder.Build();
        try
        {
            await host.StartAsync(cancellationToken);
            return new OrleansSession(host);
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    public override Task NullAsync() => _doors[(uint)Interlocked.Increment(ref _turn) % FrontDoors].Route();

    public override async ValueTask DisposeAsync()
    {
        await _host.StopAsync(CancellationToken.None);
        _host.Dispose();
    }
}
