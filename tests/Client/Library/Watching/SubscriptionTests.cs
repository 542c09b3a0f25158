using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests the bounded buffer between a stream and the reader of one watch.</summary>
public sealed class SubscriptionTests
{
    private readonly Subscription _watch = new(Glob.Parse("/*"), new(1), limit: 3);

    [Fact]
    public async Task Read_PageIsStillBeingAdded_WaitsForAllOfItAndItsBoundary()
    {
        Enqueue("/a@1");
        var read = ReadAsync();
        Assert.False(read.IsCompleted);

        Enqueue("/a@2");
        _watch.Publish(new(7));

        var page = Assert.NotNull(await read);
        Assert.Equal(("/a@1 /a@2", 7), (Describe(page.Events), page.CompleteThrough.Value));
        Assert.False(_watch.ReadAsync(CancellationToken.None).AsTask().IsCompleted);
    }

    [Fact]
    public void Enqueue_AtTheLimit_AcceptsOnlyTheRestOfTheLastRevision() =>
        Assert.Equal([true, true, true, true, false], Enqueue("/a@1 /a@2 /a@3 /b@3 /a@4"));

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Enqueue_NewAndPreviousValues_AreLimitedToFourMebibytesUntilTheyAreRead(int previousBytes, bool hasRoom)
    {
        Assert.True(_watch.TryEnqueue(Sized(1, 4 << 20, previousBytes)));
        Assert.Equal([hasRoom], Enqueue("/a@2"));

        _watch.Publish(new(2));
        Drain(_watch);

        Assert.Equal([true], Enqueue("/a@3"));
    }

    [Fact]
    public void Close_DuringAPage_DeliversTheBufferedChangesAndAcceptsNoMore()
    {
        Enqueue("/a@1");

        _watch.Close();

        Assert.Equal([false], Enqueue("/a@2"));
        Assert.Equal("/a@1", Drain(_watch));
        Assert.Null(ResultOf(ReadAsync()));
    }

    [Fact]
    public async Task Close_WhileTheReaderWaits_CompletesTheRead()
    {
        var read = ReadAsync();

        _watch.Close();

        Assert.Null(await read);
    }

    [Fact]
    public async Task Read_IsCanceled_LeavesTheChangesInTheBuffer()
    {
        Enqueue("/a@1");
        _watch.Publish(new(1));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _watch.ReadAsync(new(canceled: true)).AsTask());

        Assert.Equal("/a@1", Drain(_watch));
    }

    private List<bool> Enqueue(string changes) => [.. Changes(changes).Select(_watch.TryEnqueue)];

    private Task<WatchPage?> ReadAsync() => _watch.ReadAsync(CancellationToken.None).AsTask().WaitAsync(TestTimes.Hang);
}
