using System.Collections.Concurrent;
using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The measurements of the <see cref="Callers"/> for one interval.</summary>
/// <param name="Writes">The sorted write latencies in milliseconds.</param>
/// <param name="Reads">Those of the linearizable reads.</param>
/// <param name="Errors">The number of calls that were refused or whose outcome is unknown.</param>
internal sealed record CallFigures(double[] Writes, double[] Reads, int Errors)
{
    public override string ToString() => $"{Describe(Writes, "writes")}, {Describe(Reads, "reads")}, {Errors} errors";

    private static string Describe(double[] sorted, string name) =>
        $"{sorted.Length} {name} (p50 {At(sorted, 50):0.0}, p99 {At(sorted, 99):0.0}, max {At(sorted, 100):0} ms)";

    private static double At(double[] sorted, long percent) => sorted is [] ? 0 : sorted[(sorted.Length - 1) * percent / 100];
}

/// <summary>Closed-loop callers of an Orleans client in this process. Half of them write, and the others read.</summary>
internal sealed class Callers(int count) : Workload
{
    private const int FilesPerCaller = 50;
    private const int ValueBytes = 128;
    private ConcurrentQueue<double> _writes = [];
    private ConcurrentQueue<double> _reads = [];
    private Func<Task> _end = null!;
    private long _calls;
    private int _errors;

    /// <summary>Gets the error of the last failed call.</summary>
    public string? LastError { get; private set; }

    public override Task StartAsync()
    {
        var doozer = Run.Own(Cluster.ConnectClient());
        _end = Run.RunInBackground(stop => Task.WhenAll(Enumerable.Range(0, count)
            .Select(caller => CallAsync(doozer, $"/soak/{caller / 2}", writes: caller % 2 == 0, stop))));
        return Task.CompletedTask;
    }

    /// <summary>Waits until the callers write, and discards the measurements until then.</summary>
    public async Task WaitForWritesAsync()
    {
        await Run.UntilAsync(() => _writes.Count > count, "the callers write");
        Take();
    }

    /// <summary>Returns the measurements since the previous call.</summary>
    public CallFigures Take() => new(TakeSorted(ref _writes), TakeSorted(ref _reads), Interlocked.Exchange(ref _errors, 0));

    public override async Task<string> FinishAsync()
    {
        await _end();
        Require.That(_calls > 0, $"no call succeeded; last error: {LastError}");
        return $"{count} callers completed {_calls / Run.Elapsed.TotalSeconds:0} calls a second";
    }

    private static double[] TakeSorted(ref ConcurrentQueue<double> times) =>
        [.. Interlocked.Exchange(ref times, []).ToArray().Order()];

    private async Task CallAsync(DoozerClient doozer, string directory, bool writes, CancellationToken stop)
    {
        var value = new byte[ValueBytes];
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var path = $"{directory}/{number % FilesPerCaller}";
            var start = Stopwatch.GetTimestamp();
            try
            {
                Task call = writes
                    ? doozer.SetAsync(path, value, Revision.Clobber, default)
                    : doozer.GetAsync(path, default, default);
                await call;
                (writes ? _writes : _reads).Enqueue(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
                Interlocked.Increment(ref _calls);
            }
            catch (DoozerException exception)
            {
                LastError = exception.Message;
                Interlocked.Increment(ref _errors);
            }
        }
    }
}
