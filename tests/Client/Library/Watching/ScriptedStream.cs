using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>A multiplexer, and the node's side of its current stream.</summary>
internal sealed class ScriptedStream(ScriptedCluster cluster)
{
    private PendingCall<WatchStreamRequest, WatchStreamReply>? _request;

    public WatchMultiplexer Multiplexer { get; } = new(cluster.Options, cluster.Retries, cluster.Picker, cluster.Id);

    public Subscription Attach(string glob, long from) =>
        Assert.IsType<Subscription>(Multiplexer.TryAttach(Glob.Parse(glob), new(from)));

    /// <summary>Attaches a watch, and accepts the update that it causes.</summary>
    public async Task<Subscription> WatchAsync(string glob, long from)
    {
        var watch = Attach(glob, from);
        await cluster.AcceptUpdateAsync($"+{glob}@{from}");
        return watch;
    }

    /// <summary>Takes the request for the next page.</summary>
    public async Task<PendingCall<WatchStreamRequest, WatchStreamReply>> TakeRequestAsync()
    {
        var request = _request ?? await cluster.Follows.TakeAsync();
        _request = null;
        return request;
    }

    /// <summary>Sends a page, and returns once the watches have received it.</summary>
    public async Task ServeAsync(WatchStreamReply page)
    {
        (await TakeRequestAsync()).Reply(page);
        _request = await cluster.Follows.TakeAsync();

        // Another thread may be about to dispatch the page. A push dispatches all earlier pages before it returns.
        _request.Push(page with { Events = [] });
    }

    public async Task FailAsync(Exception? cause = null) => (await TakeRequestAsync()).Fail(cause);

    /// <summary>Shows that no update is pending, because a new pattern is the only content of the next one.</summary>
    public Task AssertNoUpdateAsync() => WatchAsync("/marker", 9999);
}
