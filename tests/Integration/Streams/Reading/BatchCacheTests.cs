using static Orleans.Doozer.Streaming.Tests.Lanes;

namespace Orleans.Doozer.Streaming.Tests;

public sealed class BatchCacheTests
{
    private readonly BatchCache _cache = new();

    [Theory]
    [InlineData(1, 100, false)]
    [InlineData(5, 10, false)]
    [InlineData(5, 100, true)]
    public void Contents_CacheIsFullAndNothingWasAddedForAWhile_AreReleased(int batches, int now, bool areReleased)
    {
        var added = Enumerable.Range(1, batches).Select(number => Batch(number, At(10), size: 1_000_000)).ToList();
        added.ForEach(_cache.Add);

        _cache.ReleaseAllIfStalled(At(now));

        Assert.All(added, batch => Assert.Equal(areReleased, batch.Content is null));
        Assert.Equal(areReleased ? 0 : added.Sum(batch => batch.Bytes), _cache.CachedBytes);
    }

    [Fact]
    public void Contents_OfTwoAges_OnlyTheOldOneIsReleasedAndCountsOnce()
    {
        var young = Batch(1, At(11));
        var old = Batch(2, At(10));
        _cache.Add(young);
        _cache.Add(old);

        _cache.ReleaseOld(At(10) + BatchCache.MaxAge);
        Assert.Equal((true, false), (old.Content is null, young.Content is null));
        _cache.Release(old);

        Assert.Equal(young.Bytes, _cache.CachedBytes);
    }

    [Fact]
    public void Calls_ShareBatches_CountEachUntilItsLastAnswer()
    {
        var call = CallOf(Create(batches: 3));
        var bytes = 3 * call.Lane.First!.Bytes;

        _cache.OnCalled(call);
        Assert.Equal(bytes, _cache.CallBytes);
        _cache.OnCalled(call);
        _cache.OnAnswered(call);
        Assert.Equal(bytes, _cache.CallBytes);
        _cache.OnAnswered(call);

        Assert.Equal(0, _cache.CallBytes);
    }
}
