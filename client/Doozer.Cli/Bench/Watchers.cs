using System.Collections.Concurrent;

namespace Doozer.Cli.Bench;

/// <summary>Runs many watches on a few files, and counts the changes that they receive.</summary>
internal sealed class Watchers : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Exception> _failures = [];
    private readonly Task[] _watches;
    private readonly Lock _lock = new();
    private TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _received;
    private long _target = long.MaxValue;

    /// <summary>Opens the watches at the given revision. <paramref name="pathOf"/> returns the file of the n-th watch.</summary>
    public Watchers(
        SessionPool sessions, int count, Func<int, string> pathOf, long from, Action? onChange = null, int firstSession = 0)
    {
        _watches = new Task[count];
        for (var i = 0; i < count; i++)
        {
            var session = sessions[firstSession + (i % (sessions.Count - firstSession))];
            var path = pathOf(i);
            _watches[i] = Task.Run(() => WatchAsync(session, path, from, onChange));
        }
    }

    /// <summary>The total number of changes that the watches have received.</summary>
    public long Received => Interlocked.Read(ref _received);

    /// <summary>Waits until the watches have received the given total of changes.</summary>
    /// <exception cref="InvalidOperationException">The wait timed out, a watch failed, or too many changes arrived.</exception>
    public async Task WaitAsync(long expected, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Task reached;
        lock (_lock)
        {
            _target = expected;
            _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
            reached = _reached.Task;
        }

        CheckTarget();
        try
        {
            await reached.WaitAsync(timeout, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new InvalidOperationException(
                $"the watches received only {Received} of {expected} changes within {timeout.TotalSeconds:0} s");
        }

        if (!_failures.IsEmpty || Received > expected)
        {
            throw new InvalidOperationException(_failures.TryPeek(out var failure)
                ? $"a watch ended: {failure.Message}"
                : $"the watches received {Received} changes instead of {expected}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_watches);
        _stop.Dispose();
    }

    private async Task WatchAsync(ISession session, string path, long from, Action? onChange)
    {
        try
        {
            await foreach (var _ in session.WatchAsync(path, from, _stop.Token))
            {
                onChange?.Invoke();
                Interlocked.Increment(ref _received);
                CheckTarget();
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // DisposeAsync canceled the watch.
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            _failures.Enqueue(exception);
            CheckTarget();
        }
    }

    private void CheckTarget()
    {
        if (Received >= Interlocked.Read(ref _target) || !_failures.IsEmpty)
        {
            lock (_lock)
            {
                if (Received >= _target || !_failures.IsEmpty)
                {
                    _reached.TrySetResult();
                }
            }
        }
    }
}
