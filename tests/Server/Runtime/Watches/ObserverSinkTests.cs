using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Directories;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>Tests the limits on the pages that one request pushes to an Orleans client.</summary>
public sealed class ObserverSinkTests : IPageObserver
{
    private readonly List<int> _sent = [];

    [Fact]
    public void Pages_BeyondTheLimitOfARequest_AreRefused()
    {
        using var sink = new ObserverSink(1, this, new(long.MaxValue), CancellationToken.None);

        var taken = Enumerable.Range(0, 2 * ObserverSink.MaxPages).Count(_ => sink.TrySend(Page(1)));

        Assert.Equal(Enumerable.Range(0, ObserverSink.MaxPages), _sent);
        Assert.Equal((ObserverSink.MaxPages, ObserverSink.MaxPages), (taken, sink.Pushed));
    }

    [Fact]
    public void Page_IsLarge_IsRefused()
    {
        using var sink = new ObserverSink(1, this, new(long.MaxValue), CancellationToken.None);

        Assert.False(sink.TrySend(Page(MemoryBudget.SmallMessageBytes)));
        Assert.Empty(_sent);
    }

    [Fact]
    public void Pages_FillTheirMemory_AreRefusedUntilTheSinkIsDisposed()
    {
        var memory = new MemoryAccount(5000);
        var sink = new ObserverSink(1, this, memory, CancellationToken.None);

        Assert.Equal([true, true, false], Enumerable.Range(0, 3).Select(_ => sink.TrySend(Page(1500))));
        sink.Dispose();

        Assert.False(sink.TrySend(Page(1)));
        Assert.Equal(0, memory.Used);
    }

    [Fact]
    public void Page_SiloIsLeaving_IsRefused()
    {
        using var sink = new ObserverSink(1, this, new(long.MaxValue), new(canceled: true));

        Assert.False(sink.TrySend(Page(1)));
        Assert.Empty(_sent);
    }

    Task IPageObserver.OnPage(long request, WatchStreamReply page)
    {
        _sent.Add(page.Pushed);
        return Task.CompletedTask;
    }

    private static WatchStreamReply Page(int valueBytes) =>
        new(default, [new(DoozerEventKind.Set, "/a", new byte[valueBytes], new(1), null)], new(2), 1);
}
