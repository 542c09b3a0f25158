namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>The callers' measurements for one interval.</summary>
/// <param name="Writes">The sorted write latencies in milliseconds.</param>
/// <param name="Reads">Latencies of the linearizable reads.</param>
/// <param name="Errors">The number of calls that were refused or whose outcome is unknown.</param>
internal sealed record SoakFigures(double[] Writes, double[] Reads, int Errors)
{
    public static double Percentile(double[] sorted, double share) => sorted.Length == 0 ? 0 : sorted[(int)((sorted.Length - 1) * share)];
}

/// <summary>An Orleans application outside the cluster with many closed-loop callers.</summary>
internal sealed class SoakLoad : IAsyncDisposable
{
    private const int FilesPerCaller = 50;
    private const int ValueBytes = 128;
    private readonly CancellationTokenSource _stop = new();
    private readonly DoozerClient _doozer;
    private readonly Lock _lock = new();
    private readonly List<Task> _callers = [];
    private List<double> _writes = [];
    private List<double> _reads = [];
    private int _errors;

    public SoakLoad(string uri) => _doozer = DoozerClient.Connect(uri);

    /// <summary>Gets the error of the last failed call.</summary>
    public string? LastError { get; private set; }

    /// <summary>Starts the callers. Half of them write, and the others read those files.</summary>
    public void Start(int callers)
    {
        for (var caller = 0; caller < callers; caller++)
        {
            var (directory, writes) = ($"/soak/{caller / 2}", caller % 2 == 0);
            _callers.Add(Task.Run(() => CallAsync(_doozer, directory, writes)));
        }
    }

    /// <summary>Returns the measurements since the previous call.</summary>
    public SoakFigures Take()
    {
        List<double> writes, reads;
        lock (_lock)
        {
            (writes, reads, _writes, _reads) = (_writes, _reads, [], []);
        }

        return new SoakFigures([.. writes.Order()], [.. reads.Order()], Interlocked.Exchange(ref _errors, 0));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_callers);
        await _doozer.DisposeAsync();
        _stop.Dispose();
    }

    private async Task CallAsync(DoozerClient doozer, string directory, bool writes)
    {
        var value = new byte[ValueBytes];
        for (var number = 0; !_stop.IsCancellationRequested; number++)
        {
            var path = $"{directory}/{number % FilesPerCaller}";
            var start = TimeProvider.System.GetTimestamp();
            try
            {
                if (writes)
                {
                    await doozer.SetAsync(path, value, Revision.Clobber, CancellationToken.None);
                }
                else
                {
                    await doozer.GetAsync(path, cancellationToken: CancellationToken.None);
                }
            }
            catch (DoozerException exception)
            {
                LastError = exception.Message;
                Interlocked.Increment(ref _errors);
                continue;
            }

            var took = TimeProvider.System.GetElapsedTime(start).TotalMilliseconds;
            lock (_lock)
            {
                (writes ? _writes : _reads).Add(took);
            }
        }
    }
}
