using Orleans.Doozer.Gateway.Tests.Support;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>A single-node store with one client, whose reads and writes are counted.</summary>
internal sealed class CountedStore : IAsyncDisposable
{
    private readonly GatewayHost _host;
    private int _reads;

    private CountedStore(GatewayHost host)
    {
        _host = host;
        host.Store.OnRead = (_, _) => Task.FromResult(Interlocked.Increment(ref _reads));
        Client = DoozerClient.Connect(
            $"doozer:?ca={host.Address}",
            new() { SinglePort = true, RequestTimeout = TestTimes.Hang, LeaseTime = TestCluster.LongLease });
    }

    public DoozerClient Client { get; }

    public SingleNodeStore Store => _host.Store;

    public int Requests => Volatile.Read(ref _reads) + Store.WritesBegun.Value;

    public static async Task<CountedStore> StartAsync() => new(await GatewayHost.StartAsync());

    public static async Task<CountedStore> StartAsync(long maxStoreBytes) =>
        new(await GatewayHost.StartAsync(store: new(limits: new() { MaxStoreBytes = maxStoreBytes })));

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _host.DisposeAsync();
    }
}
