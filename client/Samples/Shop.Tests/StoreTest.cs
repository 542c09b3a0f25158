namespace Shop.Tests;

/// <summary>Gives each test an empty store. All test classes share one cluster, which stops with the process.</summary>
public abstract class StoreTest(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly Task<DoozerTestCluster> Cluster = Task.Run(() => DoozerTestCluster.StartAsync(nodes: 3));
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    protected DoozerTestStore Store { get; private set; } = null!;

    public async Task InitializeAsync() => Store = await (await Cluster).CreateStoreAsync(output.WriteLine, startTime: Noon);

    public async Task DisposeAsync() => await Store.DisposeAsync();
}
