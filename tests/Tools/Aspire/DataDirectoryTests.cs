using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Aspire.Hosting;

namespace Orleans.Doozer.AspireTests;

/// <summary>Tests which persistent directory each node gets when the free ports differ between runs.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-aspire-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(new int[0], 8046, "one/1 one/2 one/3")]
    [InlineData(new[] { 8046, 8047, 8048 }, 8046, "8046 8047 8048")]
    [InlineData(new[] { 8046, 8047, 8048 }, 8047, "8046 8047 8048")]
    [InlineData(new[] { 8046, 8047, 8048 }, 8049, "8046 8047 8048")]
    [InlineData(new[] { 8046, 8047 }, 8046, "8046 8047 one/3")]
    [InlineData(new[] { 8046, 8047, 8048, 8049, 8050, 8051 }, 8046, "8046 8047 8048")]
    [InlineData(new[] { 8046, 8047, 8048, 8049, 8050, 8051 }, 8049, "8049 8050 8051")]
    public void Nodes_OnOtherPortsInLaterRuns_KeepTheirDirectories(int[] existing, int firstPort, string expected)
    {
        CreateDirectories(existing);

        Assert.Equal(expected, Find(Cluster("one", firstPort)));
        Assert.Equal(expected, Find(Cluster("one", 8046)));
        Assert.Equal(expected, Find(Cluster("one", 8049)));
    }

    [Fact]
    public void Clusters_InOneDirectory_AdoptOnlyTheirOwnData()
    {
        CreateDirectories([7000, 7001, 7002, 8046, 8047, 8048, 8049, 8050, 8051]);
        Directory.CreateDirectory(Path.Combine(_root, "2026"));

        Assert.Equal(
            "8046 8047 8048 8049 8050 8051 7000 7001 7002",
            Find(Cluster("one", 8049), Cluster("two", 8052), Cluster("fixed", 7000, isChosen: true)));
        Assert.Equal("later/1 later/2 later/3", Find(Cluster("later", 8046)));
    }

    [Fact]
    public void Cluster_AddedBeforeTheDataIsAdopted_TakesNoneOfIt()
    {
        CreateDirectories([8046, 8047, 8048]);
        DoozerResource[] clusters = [Cluster("added", 8046), Cluster("one", 8049)];

        Assert.Throws<InvalidOperationException>(() => Find(clusters));

        File.WriteAllLines(Path.Combine(_root, "one.adopted"), ["8046", "8047", "8048"]);
        Assert.Equal("added/1 added/2 added/3 8046 8047 8048", Find(clusters));
    }

    [Fact]
    public async Task Node_WhosePredecessorStillRuns_StartsAfterIt()
    {
        CreateDirectories([9000]);
        var host = DistributedApplication.CreateBuilder();
        var cluster = host.AddDoozer("one", port: 9000).WithDataDirectory(_root).Resource;
        cluster.Unpacking = new(Task.CompletedTask);
        await using var services = new ServiceCollection().AddSingleton(new ResourceLoggerService()).BuildServiceProvider();
        Task starting;

        await using (File.Open(Path.Combine(_root, "9000", "lock"), FileMode.Open, FileAccess.ReadWrite, FileShare.None))
        {
            starting = host.Eventing.PublishAsync(new BeforeResourceStartedEvent(cluster, services));
            Assert.False(starting.IsCompleted);
        }

        await starting.WaitAsync(TestTimes.Hang);
    }

    private DoozerResource Cluster(string name, int port, bool isChosen = false) => new(name, _root, new("secret", _ => ""))
    {
        DataDirectory = _root,
        FirstPort = isChosen ? port : null,
        Ports = { port, port + 1, port + 2 },
    };

    private string Find(params DoozerResource[] clusters) => string.Join(
        ' ',
        from cluster in clusters
        from index in Enumerable.Range(0, cluster.Ports.Count)
        select Path.GetRelativePath(_root, DataDirectories.Find(cluster, index, clusters)).Replace('\\', '/'));

    private void CreateDirectories(int[] ports)
    {
        foreach (var port in ports)
        {
            var directory = Directory.CreateDirectory(Path.Combine(_root, $"{port}"));
            File.WriteAllText(Path.Combine(directory.FullName, "lock"), "");
        }
    }
}
