using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Restores the order of the pages that a node pushes for one request. The node limits their number.</summary>
internal sealed class OrderedPages(Action<WatchStreamReply> onPushed, TimeProvider time) : IDisposable
{
    /// <summary>
    /// The time for which a page may still arrive after a later page or the reply has overtaken it. It ends before the poll
    /// times out, which would blame the node and request pushes again.
    /// </summary>
    public static readonly TimeSpan GapTimeout = TimeSpan.FromSeconds(0.5);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, WatchStreamReply> _early = [];
    private readonly TaskCompletionSource<bool> _areComplete = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ITimer? _gapTimer;
    private int _passedOn;
    private int? _total;

    /// <summary>Gets a task whose result is true once all pages were passed on, and false once one is lost.</summary>
    public Task<bool> AreComplete => _areComplete.Task;

    /// <summary>Passes a page on, together with the later ones that waited for it. A duplicate is dropped.</summary>
    public void Add(WatchStreamReply page)
    {
        lock (_lock)
        {
            if (page.Pushed < _passedOn || AreComplete.IsCompleted)
            {
                return;
            }

            _early[page.Pushed] = page;
            while (_early.Remove(_passedOn, out var next))
            {
                onPushed(next);
                _passedOn++;
            }

            CheckForGap();
        }
    }

    /// <summary>Records how many pages the node has pushed in all.</summary>
    public void Expect(int total)
    {
        lock (_lock)
        {
            _total = total;
            CheckForGap();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            StopTimer();
        }
    }

    private void CheckForGap()
    {
        if (_early.Count > 0 || _passedOn < _total)
        {
            _gapTimer ??= time.CreateTimer(_ => _areComplete.TrySetResult(false), null, GapTimeout, Timeout.InfiniteTimeSpan);
            return;
        }

        StopTimer();
        if (_total is not null)
        {
            _areComplete.TrySetResult(true);
        }
    }

    private void StopTimer()
    {
        _gapTimer?.Dispose();
        _gapTimer = null;
    }
}
