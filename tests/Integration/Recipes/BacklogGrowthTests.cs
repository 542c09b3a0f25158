namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests many consumers of one client.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class BacklogGrowthTests
{
    [Theory]
    [InlineData(10, true)]
    [InlineData(100, true)]
    [InlineData(10, false)]
    [InlineData(100, false)]
    public async Task Take_AnyNumberOfConsumers_CostsAFewRequestsForEachItem(int consumers, bool isFull)
    {
        await using var store = await CountedStore.StartAsync();
        var items = Enumerable.Range(0, consumers).Select(number => $"{number:d3}").ToList();
        if (isFull)
        {
            items.ForEach(item => store.Store.Set($"/mail/{item}", item));
        }

        var takes = items.ConvertAll(_ => new Backlog(store.Client, "/mail").TakeAsync());
        foreach (var (item, take) in items.Zip(takes))
        {
            if (!isFull)
            {
                store.Store.Set($"/mail/{item}", item);
            }

            Assert.Equal(Bytes.Of(item).ToArray(), (await take.WaitAsync(TestTimes.Hang)).ToArray());
        }

        Assert.InRange(store.Requests, 2 * consumers, 4 * consumers);
    }

    [Fact]
    public async Task Take_EarlierConsumersAreCanceledOrWaitElsewhere_GetsTheItem()
    {
        await using var store = await CountedStore.StartAsync();
        using var stopFirst = new CancellationTokenSource();
        using var stopSecond = new CancellationTokenSource();
        var backlog = new Backlog(store.Client, "/mail");
        var elsewhere = new Backlog(store.Client, "/other").TakeAsync();
        var first = backlog.TakeAsync(stopFirst.Token);
        var second = backlog.TakeAsync(stopSecond.Token);
        var third = backlog.TakeAsync();

        await stopSecond.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second.WaitAsync(TestTimes.Hang));
        await stopFirst.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first.WaitAsync(TestTimes.Hang));
        await backlog.AddAsync(Bytes.Of("letter"));

        Assert.Equal("letter"u8.ToArray(), (await third.WaitAsync(TestTimes.Hang)).ToArray());
        store.Store.Set("/other/1", "");
        await elsewhere.WaitAsync(TestTimes.Hang);
    }
}
