using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>
/// Tests that writes use the leader's channels once they are known, with an occasional write through another channel.
/// </summary>
public sealed class LeaderChannelTests
{
    private const int Round = 300;
    private readonly FakeTimeProvider _time = new();
    private readonly FakeStore _store;
    private readonly DoozerClient _client;

    public LeaderChannelTests()
    {
        (var grains, _store) = FakeStore.Create();
        var day = TimeSpan.FromDays(1);
        _client = new DoozerClient(grains, new DoozerClientOptions { AttemptTimeout = day, RequestTimeout = day }, _time);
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
        await WriteUntilNearlyAllGoThroughAsync(ChannelKeys(2));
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
        await WriteUntilNearlyAllGoThroughAsync(ChannelKeys(4));
    }

    private static string[] ChannelKeys(params int[] numbers) => Array.ConvertAll(numbers, number => StoreGrainKeys.Create("default", number));

    private int CountFrom(int start, string[] channels) => _store.WriteChannels.Skip(start).Count(channels.Contains);

    /// <summary>
    /// Writes until the client converges on the channels. The time this takes depends on the machine's speed relative to the fake
    /// clock.
    /// </summary>
    private async Task WriteUntilNearlyAllGoThroughAsync(string[] channels)
    {
        for (var i = 0; i < 20; i++)
        {
            var start = _store.WriteChannels.Count;
            await WriteAsync(Round);
            if (CountFrom(start, channels) >= Round * 9 / 10)
            {
                return;
            }
        }

        Assert.Fail($"writes still do not go through {string.Join(", ", channels)}");
    }

    /// <summary>Writes sequentially, advancing the clock between writes and while a write is unanswered.</summary>
    private async Task WriteAsync(int count, TimeSpan pause = default)
    {
        for (var i = 0; i < count; i++)
        {
            var write = _client.NopAsync(CancellationToken.None);
            await _time.PassUntilAsync(write);
            await write;
            _time.Advance(pause);
        }
    }
}
