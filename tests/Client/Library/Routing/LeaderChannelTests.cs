using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>
/// Tests that writes use the leader's channels once they are known, with an occasional write through another channel.
/// </summary>
public sealed class LeaderChannelTests
{
    private const int Round = 300;
    private readonly VirtualTime _time = new();
    private readonly FakeStore _store;
    private readonly DoozerClient _client;

    public LeaderChannelTests()
    {
        _store = FakeStore.Create().Store;
        var day = TimeSpan.FromDays(1);
        _client = _store.CreateClient(_time, new() { AttemptTimeout = day, RequestTimeout = day });
    }

    [Fact]
    public async Task Writes_LeaderChannelsAreKnown_NearlyAllUseThem()
    {
        _store.LeaderChannels = ChannelKeys(3, 6);
        await WriteAsync(Round);
        Assert.InRange(CountFrom(0, ChannelKeys(3, 6)), Round * 9 / 10, Round);
        Assert.InRange(CountFrom(0, ChannelKeys(3)), Round / 5, Round);
        Assert.InRange(CountFrom(0, ChannelKeys(6)), Round / 5, Round);
        Assert.Equal(8, _store.WriteChannels.Take(8).Distinct().Count());
    }

    [Fact]
    public async Task Writes_NoLeader_RotateThroughAllChannels()
    {
        await WriteAsync(16);
        Assert.Equal(8, _store.WriteChannels.Distinct().Count());
    }

    [Fact]
    public async Task Writes_LeaderMoved_FindTheNewOne()
    {
        _store.LeaderChannels = ChannelKeys(3);
        await WriteAsync(Round);
        _store.LeaderChannels = ChannelKeys(5);
        await WriteAsync(Round);
        Assert.InRange(CountFrom(Round, ChannelKeys(5)), Round * 9 / 10, Round);
    }

    [Fact]
    public async Task Write_CallToTheLeaderIsLost_IsRetriedAvoidingAllOfItsChannels()
    {
        _store.LeaderChannels = ChannelKeys(1, 2, 4, 5, 7);
        await WriteAsync(Round);
        var lostAt = -1;
        _store.OnWrite = attempt =>
        {
            if (lostAt < 0 && _store.LeaderChannels.Contains(_store.WriteChannels.ElementAt(attempt)))
            {
                lostAt = attempt;
                return Task.FromException<WriteReply>(new TimeoutException("lost"));
            }

            return Task.FromResult(new WriteReply(DoozerErrorCode.None, null, new Revision(2), 2));
        };
        await WriteAsync(3);
        Assert.InRange(lostAt, Round, Round + 2);
        Assert.DoesNotContain(_store.WriteChannels.ElementAt(lostAt + 1), _store.LeaderChannels);
        Assert.Equal(_store.Writes.ElementAt(lostAt).Id, _store.Writes.ElementAt(lostAt + 1).Id);
    }

    [Fact]
    public async Task Writes_LeaderIsFrozenForLong_OnlyOneWriteProbesIt()
    {
        _store.LeaderChannels = ChannelKeys(1, 4, 7);
        await WriteAsync(Round);
        _store.FrozenChannels = _store.LeaderChannels;
        _store.LeaderChannels = ChannelKeys(2);
        await WriteAsync(Round, TimeSpan.FromMilliseconds(100));
        Assert.Equal(1, CountFrom(Round, _store.FrozenChannels));
        Assert.Equal(_store.FrozenChannels, _store.RouteChannels.Where(_store.FrozenChannels.Contains).Distinct().Order());
        await AssertNearlyAllWritesUseAsync(ChannelKeys(2));
    }

    [Fact]
    public async Task Writes_FrozenChannelsRecover_UseThemAgain()
    {
        _store.LeaderChannels = ChannelKeys(1, 4);
        await WriteAsync(Round);
        _store.FrozenChannels = _store.LeaderChannels;
        _store.LeaderChannels = [];
        await WriteAsync(Round);
        _store.FrozenChannels = [];
        _store.LeaderChannels = ChannelKeys(4);
        await WriteAsync(Round, TimeSpan.FromMilliseconds(100));
        await AssertNearlyAllWritesUseAsync(ChannelKeys(4));
    }

    private static string[] ChannelKeys(params int[] numbers) => Array.ConvertAll(numbers, number => StoreGrainKeys.Create("default", number));

    private int CountFrom(int start, string[] channels) => _store.WriteChannels.Skip(start).Count(channels.Contains);

    private async Task AssertNearlyAllWritesUseAsync(string[] channels)
    {
        var start = _store.WriteChannels.Count;
        await WriteAsync(Round);
        Assert.InRange(CountFrom(start, channels), Round * 9 / 10, Round);
    }

    /// <summary>Writes sequentially. The clock advances between writes, and when a write goes to a frozen channel.</summary>
    private async Task WriteAsync(int count, TimeSpan pause = default)
    {
        for (var i = 0; i < count; i++)
        {
            var write = _client.NopAsync(CancellationToken.None);
            if (!write.IsCompleted && _store.FrozenChannels.Contains(_store.WriteChannels.Last()))
            {
                _time.Advance(new DoozerClientOptions().SilenceTimeout);
            }

            await _time.RunAsync(write);
            _time.Advance(pause);
        }
    }
}
