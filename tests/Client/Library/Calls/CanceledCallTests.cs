using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests calls whose token is canceled before they begin.</summary>
public sealed class CanceledCallTests
{
    private static readonly Dictionary<string, Func<IDoozer, CancellationToken, Task>> Calls = new()
    {
        ["set"] = (doozer, token) => doozer.SetAsync("/a", "1", Revision.Clobber, token),
        ["large set"] = (doozer, token) => doozer.SetAsync("/a", new byte[100_000], Revision.Clobber, token),
        ["delete"] = (doozer, token) => doozer.DeleteAsync("/a", Revision.Clobber, token),
        ["commit"] = (doozer, token) => doozer.If("/a").Exists().Delete("/a").CommitAsync(token),
        ["add"] = (doozer, token) => new Counter(doozer, "/a").AddAsync(1, token),
        ["get"] = (doozer, token) => doozer.GetAsync("/a", default, token),
        ["list"] = (doozer, token) => doozer.ListAsync("/a", default, token),
        ["lease"] = (doozer, token) => doozer.TakeLeaseAsync(TimeSpan.FromSeconds(5), token),
        ["lock"] = (doozer, token) => doozer.AcquireLockAsync("a", token),
        ["wait"] = (doozer, token) => doozer.WaitAsync("/a", new Revision(1), token),
        ["watch"] = (doozer, token) => doozer.WatchAsync("/a", null, token).FirstAsync(CancellationToken.None).AsTask(),
    };

    public static TheoryData<string> Names => [.. Calls.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Call_TokenIsAlreadyCanceled_SendsNothing(string name)
    {
        var transport = new UnusedTransport();
        await using var client = new DoozerClient(_ => transport, null, new(), new VirtualTime(), null, NullLoggerFactory.Instance);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Calls[name](client, new(canceled: true)));

        Assert.False(transport.IsUsed);
    }

    [Fact]
    public async Task Write_TokenIsAlreadyCanceledAndThePositionIsKnown_SendsNothing()
    {
        var store = FakeStore.Create().Store;
        await using var client = store.CreateClient(new());
        await client.RevisionAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Calls["set"](client, new(canceled: true)));

        await client.NopAsync();
        Assert.Single(store.Writes);
    }

    private sealed class UnusedTransport : IStoreTransport
    {
        public bool IsUsed { get; private set; }

        public IStoreChannel this[int index] => throw Use();

        public IWatchChannel GetWatchChannel(string node) => throw Use();

        private NotSentException Use()
        {
            IsUsed = true;
            return new("there is no cluster");
        }
    }
}
