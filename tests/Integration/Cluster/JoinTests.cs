using Orleans.Doozer.KeyStore;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class JoinTests
{
    [Fact]
    public async Task Join_LogWasTruncated_CopiesTheSnapshotThenVotes()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        await using var cluster = await StartWithSnapshotAsync(timeout.Token);
        var node = await cluster.AddNodeAsync(votes: true, timeout.Token);

        Assert.Equal([cluster.Node(0).Id, node.Id], ControlFiles.Voters(cluster.Node(0).Store.Current));
        var seen = await cluster.ClientOf(node.Index).GetAsync("/first", cancellationToken: timeout.Token);
        Assert.Equal("kept", seen.Text());
        var last = await cluster.ClientOf(node.Index).SetAsync("/last", default, Revision.Clobber, timeout.Token);
        Assert.Equal(last, (await cluster.ClientOf(0).StatAsync("/last", cancellationToken: timeout.Token)).Revision);

        // Revisions before the retained history are unavailable to both reads and watches.
        await Assert.ThrowsAsync<DoozerTooLateException>(
            () => cluster.Client.GetAsync("/first", DoozerRead.At(new Revision(1)), timeout.Token));
        await Assert.ThrowsAsync<DoozerTooLateException>(
            () => cluster.Client.WaitAsync("/first", new Revision(1), timeout.Token));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Join_TwoAtOnce_BothCopyTheSnapshot()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        await using var cluster = await StartWithSnapshotAsync(timeout.Token, bytes: 30 << 20);
        await Task.WhenAll(
            cluster.AddNodeAsync(votes: false, timeout.Token), cluster.AddNodeAsync(votes: false, timeout.Token));
        foreach (var node in cluster.Nodes)
        {
            Assert.True(node.Store.Current.Get("/big/0").Revision.IsFile);
        }
    }

    /// <summary>Starts one node whose log has been truncated.</summary>
    private static async Task<DoozerTestCluster> StartWithSnapshotAsync(CancellationToken cancellationToken, int bytes = 0)
    {
        var cluster = await TestCluster.StartAsync(
            1, options => options.ConfigureNode = (_, node) => node.History = 50, cancellationToken);
        try
        {
            await cluster.Client.CreateAsync("/first", Bytes.Of("kept"), cancellationToken);
            for (var i = 0; i < bytes >> 20; i++)
            {
                var value = new byte[1 << 20];
                new Random(i).NextBytes(value);
                await cluster.Client.CreateAsync($"/big/{i}", value, cancellationToken);
            }

            var host = cluster.GetService<Runtime.Node.OpenStores>(0).GetHost("default");
            while (host.Machine!.BaseSlot.Value == 0)
            {
                await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => cluster.Client.NopAsync(cancellationToken)));
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }
}
