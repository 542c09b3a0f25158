using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Writes grain state continuously. Acknowledged state must persist, and a grain may see a write conflict only if the outcome of
/// its own last write was unknown.
/// </summary>
/// <param name="rate">The writes per second.</param>
internal sealed class States(int rate) : Workload
{
    private const int Writers = 256;
    private List<Func<Task>> _ends = [];
    private long _written;
    private long _failed;
    private long _inconsistent;

    public override async Task StartAsync()
    {
        var storage = (await ExternalStorage.StartAsync(Run, NodePlan.DefaultStore))[0];
        _ends = [.. Enumerable.Range(0, Writers)
            .Select(i => Run.RunInBackground(end => WriteAsync(storage, GrainId.Create("counter", $"{i}"), end)))];
    }

    public override Task BeginRoundAsync() => WaitForWritesAsync();

    public override Task CheckRoundAsync() => WaitForWritesAsync();

    public override async Task<string> FinishAsync()
    {
        await Task.WhenAll(_ends.Select(end => end()));
        return $"{_written} states written, {_written / Run.Elapsed.TotalSeconds:0} a second; {_failed} unanswered writes, "
            + $"{_inconsistent} states read again after them";
    }

    private Task<TimeSpan> WaitForWritesAsync()
    {
        var goal = Interlocked.Read(ref _written) + Writers;
        return Run.UntilAsync(() => Interlocked.Read(ref _written) > goal, "the grains write their states");
    }

    /// <summary>Increments one grain's counter. It must lie between the last acknowledged and the last attempted value.</summary>
    private async Task WriteAsync(IGrainStorage storage, GrainId grain, CancellationToken end)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds((double)Writers / rate));
        var state = new GrainState<DrillAmount>(new());
        var acknowledged = 0L;
        var tried = 0L;
        var isCertain = true;
        while (!end.IsCancellationRequested)
        {
            await pace.WaitForNextTickAsync(CancellationToken.None);
            tried = ++state.State!.Value;
            try
            {
                await storage.WriteStateAsync("count", grain, state);
                acknowledged = tried;
                isCertain = true;
                Interlocked.Increment(ref _written);
            }
            catch (InconsistentStateException exception)
            {
                Require.That(!isCertain, $"{grain} had an ETag conflict after an acknowledged write: {exception.Message}");
                Interlocked.Increment(ref _inconsistent);
                await ReadAsync();
                isCertain = true;
            }
            catch (DoozerException)
            {
                Interlocked.Increment(ref _failed);
                isCertain = false;
            }
        }

        await ReadAsync();

        async Task ReadAsync()
        {
            await storage.ReadStateAsync("count", grain, state);
            var stored = state.State!.Value;
            Require.That(
                stored >= acknowledged && stored <= tried,
                $"{grain} has {stored}; {acknowledged} was acknowledged, {tried} tried");
            acknowledged = stored;
        }
    }
}
