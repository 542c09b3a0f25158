using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Receives the pages that nodes push to one Orleans client. Orleans may lose or reorder one-way calls, and a reply may overtake
/// them, so each request passes its pages on in order, and completes only after the last of them.
/// </summary>
/// <param name="register">Makes this object reachable, and returns its address.</param>
/// <param name="time">Times the wait for a missing page, and the pause after a loss.</param>
/// <param name="logger">Reports a loss.</param>
internal sealed partial class PageObserver(Func<IPageObserver, GrainId> register, TimeProvider time, ILogger logger)
    : IPageObserver
{
    /// <summary>The time for which the client polls after a loss. Its cause may persist, and each loss delays changes.</summary>
    public static readonly TimeSpan PauseAfterLoss = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<long, OrderedPages> _requests = [];
    private readonly Lock _lock = new();
    private GrainId? _address;
    private long? _lostAt;
    private long _lastId;

    /// <summary>Makes a stream's request, and lets the node push pages ahead of the reply.</summary>
    /// <exception cref="PageLostException">A page did not arrive.</exception>
    public async Task<WatchStreamReply> FollowAsync(
        WatchStreamRequest request, Func<WatchStreamRequest, Task<WatchStreamReply>> send, Action<WatchStreamReply> onPushed)
    {
        if (FindAddress() is not { } address)
        {
            return await send(request).ConfigureAwait(false);
        }

        using var pages = new OrderedPages(onPushed, time);
        var id = Interlocked.Increment(ref _lastId);
        _requests[id] = pages;
        try
        {
            var call = send(request with { Observer = address, Id = id });
            if (await Task.WhenAny(call, pages.AreComplete).ConfigureAwait(false) == call)
            {
                pages.Expect((await call.ConfigureAwait(false)).Pushed);
            }

            if (!await pages.AreComplete.ConfigureAwait(false))
            {
                call.Abandon();
                RecordLoss();
                throw new PageLostException();
            }

            return await call.ConfigureAwait(false);
        }
        finally
        {
            _requests.TryRemove(id, out _);
        }
    }

    public Task OnPage(long request, WatchStreamReply page)
    {
        _requests.GetValueOrDefault(request)?.Add(page);
        return Task.CompletedTask;
    }

    [LoggerMessage(31, LogLevel.Information,
        "A change that a node pushed did not arrive. The watches read it again, and poll for the next {Minutes} minutes.")]
    private static partial void LogLoss(ILogger logger, double minutes);

    /// <summary>Returns this observer's address, or null while the client polls.</summary>
    private GrainId? FindAddress()
    {
        lock (_lock)
        {
            if (_lostAt is { } lostAt && time.GetElapsedTime(lostAt) < PauseAfterLoss)
            {
                return null;
            }

            return _address ??= register(this);
        }
    }

    private void RecordLoss()
    {
        lock (_lock)
        {
            _lostAt = time.GetTimestamp();
        }

        LogLoss(logger, PauseAfterLoss.TotalMinutes);
    }
}
