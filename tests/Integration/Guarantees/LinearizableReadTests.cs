using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Integration.Tests.Guarantees;

/// <summary>Tests that no route answers a default read from a node's own state.</summary>
[Collection(nameof(RoutedCluster))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LinearizableReadTests(RoutedCluster routed)
{
    private readonly string _directory = SharedCluster.NewDirectory();

    private string Path => $"{_directory}/a";

    [Theory]
    [MemberData(nameof(RoutedCluster.Routes), MemberType = typeof(RoutedCluster))]
    public async Task Read_OfEachKind_WaitsForAMajority(Route route)
    {
        await routed.Cluster.Client.CreateAsync(Path, "1");
        foreach (var (name, read) in route == Route.Directory ? GrainReads() : ClientReads(routed.ClientOf(route)))
        {
            // A new connection may make a read of its own.
            await read();
            var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var held = routed.Intercept(typeof(IAcceptorGrain), nameof(IAcceptorGrain.HighestAccepted), async call =>
            {
                asked.TrySetResult();
                await released.Task;
                await call.Invoke();
            });

            var reading = read();
            await Task.WhenAny(reading, asked.Task).WaitAsync(TestTimes.Hang);

            // The held call may belong to an earlier read. A write takes longer than a local read, and makes no such call.
            await routed.Cluster.Client.NopAsync();
            var wasAnswered = reading.IsCompleted;

            released.SetResult();
            await reading;
            Assert.False(wasAnswered, $"{name} was answered without a majority.");
        }
    }

    private Dictionary<string, Func<Task>> ClientReads(IDoozer client) => new()
    {
        ["Get"] = () => client.GetAsync(Path),
        ["Get of a missing file"] = () => client.GetAsync($"{_directory}/missing"),
        ["Stat"] = () => client.StatAsync(Path),
        ["List"] = () => client.ListAsync(_directory),
        ["Walk"] = () => client.WalkAsync($"{_directory}/*").ToListAsync().AsTask(),
        ["Revision"] = () => client.RevisionAsync(),
    };

    private Dictionary<string, Func<Task>> GrainReads()
    {
        var directory = routed.Cluster.ClusterClient.GetGrain<IDirectoryGrain>(_directory);
        var store = routed.Cluster.ClusterClient.GetGrain<IStoreGrain>("default");
        return new()
        {
            ["Get"] = () => directory.Get("a", DoozerRead.Linearizable),
            ["List"] = () => directory.List(DoozerRead.Linearizable, null),
            ["Walk"] = () => directory.Walk(DoozerRead.Linearizable, null),
            ["GetAll"] = () => store.GetAll([new(Path, DoozerRead.Local), new(Path, DoozerRead.Linearizable)]),
        };
    }
}
