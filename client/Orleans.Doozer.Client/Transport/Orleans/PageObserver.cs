using System.Collections.Concurrent;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Receives the pages that nodes push to one Orleans client. Orleans may lose or reorder one-way calls, and a reply may overtake
/// them, so each request passes its pages on in order, and completes only after the last of them.
/// </summary>
/// <param name="register">Makes this object reachable, and returns its address.</param>
/// <param name="time">Times the wait for pages that a reply has overtaken.</param>
internal sealed class PageObserver(Func<IPageObserver, GrainId> register, TimeProvider time) : IPageObserver
{
    /// <summary>The time for which the pages that a reply has overtaken may still arrive.</summary>
    public static readonly TimeSpan LatePageTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<Guid, OrderedPages> _requests = [];
    private readonly Lock _lock = new();
    private GrainId? _address;
    private volatile bool _hasLostPage;

    /// <summary>Makes a stream's request, and lets the node push pages ahead of the reply.</summary>
    /// <exception cref="TimeoutException">A page was lost.</exception>
    public async Task<WatchStreamReply> FollowAsync(
        WatchStreamRequest request, Func<WatchStreamRequest, Task<WatchStreamReply>> send, Action<WatchStreamReply> onPushed)
    {
        // If replies arrive but pages do not, a call filter of the silo may reject them. Each loss delays changes by seconds.
        if (_hasLostPage)
        {
            return await send(request).ConfigureAwait(false);
        }

        var pages = new OrderedPages(onPushed);
        _requests[request.Stream] = pages;
        try
        {
            var last = await send(request with { Observer = GetAddress() }).ConfigureAwait(false);
            var arrived = pages.WaitForAsync(last.Pushed).WaitAsync(LatePageTimeout, time);
            await arrived.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!arrived.IsCompletedSuccessfully)
            {
                _hasLostPage = true;
                throw new TimeoutException("a page of the watch stream was lost");
            }

            return last;
        }
        finally
        {
            _requests.TryRemove(request.Stream, out _);
        }
    }

    public Task OnPage(Guid stream, WatchStreamReply page)
    {
        _requests.GetValueOrDefault(stream)?.Add(page);
        return Task.CompletedTask;
    }

    private GrainId GetAddress()
    {
        lock (_lock)
        {
            return _address ??= register(this);
        }
    }

    /// <summary>The pushed pages of one request. The node limits their number.</summary>
    private sealed class OrderedPages(Action<WatchStreamReply> onPushed)
    {
        private readonly Lock _lock = new();
        private readonly Dictionary<int, WatchStreamReply> _early = [];
        private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _passedOn;
        private int? _total;

        public void Add(WatchStreamReply page)
        {
            lock (_lock)
            {
                _early[page.Pushed] = page;
                while (_early.Remove(_passedOn, out var next))
                {
                    onPushed(next);
                    _passedOn++;
                }

                CompleteIfDone();
            }
        }

        /// <summary>Waits until a number of pages has been passed on.</summary>
        public Task WaitForAsync(int total)
        {
            lock (_lock)
            {
                _total = total;
                CompleteIfDone();
                return _completed.Task;
            }
        }

        private void CompleteIfDone()
        {
            if (_passedOn == _total)
            {
                _completed.TrySetResult();
            }
        }
    }
}
