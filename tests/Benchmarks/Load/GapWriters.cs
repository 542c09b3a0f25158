using System.Diagnostics;

namespace Orleans.Doozer.Benchmarks.Load;

/// <summary>Writes continuously and measures the longest time between two acknowledgments, as gap.go does.</summary>
internal sealed class GapWriters : IAsyncDisposable
{
    private const int SteadyWrites = 100;
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan SteadyTime = TimeSpan.FromMilliseconds(500);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly Task[] _writers;
    private long _last = Stopwatch.GetTimestamp();
    private TimeSpan _longest;
    private long _acknowledged;

    public GapWriters(LoadSettings settings, SessionPool sessions)
    {
        var keys = new KeySpace(settings);

        // Different timeouts keep the writers out of step, so that one of them notices the recovery within milliseconds.
        _writers =
        [
            .. Enumerable.Range(0, settings.Clients).Select(writer => Task.Run(
                () => WriteAsync(sessions[writer], keys[writer], AttemptTimeout + (AttemptTimeout * writer / settings.Clients)))),
        ];
    }

    /// <summary>Waits until writes succeed steadily, and returns the longest gap since the previous call.</summary>
    public async Task<TimeSpan> TakeLongestAsync(CancellationToken cancellationToken)
    {
        // The pause between the two series lets a second outage right after the first count.
        await WaitForWritesAsync(cancellationToken);
        await Task.Delay(SteadyTime, cancellationToken);
        await WaitForWritesAsync(cancellationToken);
        lock (_lock)
        {
            (var longest, _longest) = (_longest, TimeSpan.Zero);
            return longest;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_writers);
        _stop.Dispose();
    }

    private async Task WaitForWritesAsync(CancellationToken cancellationToken)
    {
        var target = Interlocked.Read(ref _acknowledged) + SteadyWrites;
        while (Interlocked.Read(ref _acknowledged) < target)
        {
            await Task.Delay(AttemptTimeout, cancellationToken);
        }
    }

    private async Task WriteAsync(ISession session, string path, TimeSpan timeout)
    {
        while (!_stop.IsCancellationRequested)
        {
            // Failures are expected while there is no leader. Not rethrowing them keeps the writers cheap during the election.
            Task attempt = session.PutAsync(path, "x"u8.ToArray()).WaitAsync(timeout, _stop.Token);
            await attempt.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully)
            {
                Acknowledged();
            }
            else
            {
                await Task.Delay(RetryDelay, CancellationToken.None);
            }
        }
    }

    private void Acknowledged()
    {
        lock (_lock)
        {
            var gap = Stopwatch.GetElapsedTime(_last);
            _longest = gap > _longest ? gap : _longest;
            _last = Stopwatch.GetTimestamp();
            _acknowledged++;
        }
    }
}
