namespace Shop.Tests;

/// <summary>Gives each test an empty store. All test classes share one cluster, which stops with the process.</summary>
public abstract class StoreTest(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly Task<DoozerTestCluster> Cluster = Task.Run(() => DoozerTestCluster.StartAsync(nodes: 3));
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    protected DoozerTestStore Store { get; private set; } = null!;

    protected System.Collections.Concurrent.ConcurrentQueue<string> Log { get; } = [];

    public async Task InitializeAsync() => Store = await (await Cluster).CreateStoreAsync(Write, startTime: Noon);

    public async Task DisposeAsync() => await Store.DisposeAsync();

    private void Write(string line)
    {
        Log.Enqueue(line);
        output.WriteLine(line);
    }
}
