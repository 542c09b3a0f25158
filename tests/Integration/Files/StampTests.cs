namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the timestamps and authors of changes, as applications see them.</summary>
[Collection(ExclusiveCluster.Name)]
[Trait(Tier.Name, Tier.Ci)]
public abstract class StampTests(SharedCluster shared)
{
    private readonly string _file = SharedCluster.NewDirectory() + "/file";

    [Fact]
    public async Task Change_ByAClient_HasItsTimeAndNameEverywhere()
    {
        await using var client = shared.NewClient(new() { Author = "ann" });
        var before = await client.GetTimeAsync();
        var set = await client.Transaction().Set(_file, Bytes.Of("a")).Read(_file).CommitAsync();
        await client.DeleteAsync(_file, set.Revision);

        Assert.InRange(set.Time!.Value, before, await client.GetTimeAsync());
        Assert.Equal((set.Time, "ann"), (set.Found[0].Stat.Time, set.Found[0].Stat.Author));
        foreach (var node in shared.Cluster.Nodes)
        {
            await shared.Cluster.UntilAsync(() => node.Store.Current.Revision > set.Revision, "a node did not apply the delete");
            var view = await node.Store.ReadAsync(DoozerRead.At(set.Revision), default);
            Assert.Equal((set.Time, "ann"), (view.GetEntry(_file)!.Time, view.GetEntry(_file)!.Author));
        }

        var deleted = await client.WaitAsync(_file, set.Revision.Next);
        Assert.Equal(("ann", set.Time, "ann"), (deleted.Author, deleted.Previous!.Time, deleted.Previous.Author));
        var entry = await client.GetAsync(_file, DoozerRead.At(set.Revision));
        Assert.Equal((set.Time, "ann"), (entry!.Time, entry.Author));
        Assert.Equal((set.Time, "ann"), ((await client.StatAsync(_file, DoozerRead.At(set.Revision))).Time, entry.Author));
    }

    [Theory]
    [InlineData("")]
    [InlineData("a\nb")]
    [InlineData("web:10.0.0.1")]
    public void Author_Invalid_IsRefusedWithTheReason(string author)
    {
        var problem = Assert.Throws<ArgumentException>(
            () => new DoozerClient(shared.Cluster.ClusterClient, new DoozerClientOptions { Author = author }));
        Assert.StartsWith("Author is not valid: ", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Time_Queried_IsMonotonicAndConsumesNoRevision()
    {
        var revision = await shared.Client.RevisionAsync();
        var first = await shared.Client.GetTimeAsync();
        var second = await ((IDoozer)shared.Client).GetTimeAsync();

        Assert.InRange(second, first, DateTimeOffset.UtcNow.AddSeconds(1));
        Assert.Equal(revision, await shared.Client.RevisionAsync());
    }

    [Fact]
    public async Task Change_WithoutAnAuthor_UsesTheProgramAndMachineName()
    {
        await shared.Client.CreateAsync(_file, default);

        Assert.EndsWith($"@{Environment.MachineName}", (await shared.Client.StatAsync(_file)).Author, StringComparison.Ordinal);
    }
}

public sealed class StampTestsOverOrleans(ExclusiveOverOrleans shared) : StampTests(shared);

public sealed class StampTestsOverTcp(ExclusiveOverTcp shared) : StampTests(shared);
