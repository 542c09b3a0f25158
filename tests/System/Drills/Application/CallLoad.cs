using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Writes and watches the file of this process, reads those of all processes, and holds a lock.</summary>
internal sealed class CallLoad(NodePlan plan, IDoozer doozer)
{
    /// <summary>The delay between the end of a call and the start of the next.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    public static async Task RepeatAsync(Func<int, Task> step, DrillEventKind failure, CancellationToken stop)
    {
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            try
            {
                await step(number);
            }
            catch (Exception exception)
            {
                DrillEvent.Print(new(failure, Value: $"{exception.GetType().Name}: {exception.Message}"));
            }

            await Task.Delay(Pause, CancellationToken.None);
        }
    }

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(
        RepeatAsync(number => WriteAsync(number, stop), DrillEventKind.CallFailed, stop),
        RepeatAsync(number => ReadAsync(number, stop), DrillEventKind.CallFailed, stop),
        RepeatAsync(number => HoldAsync(number, stop), DrillEventKind.CallFailed, stop),
        RepeatAsync(_ => WatchAsync(stop), DrillEventKind.WatchFailed, stop),
        RepeatAsync(_ => TickAsync(), DrillEventKind.CallFailed, stop));

    private static string FileOf(string name) => $"/drill/{name}";

    private static Task TickAsync()
    {
        DrillEvent.Print(new(DrillEventKind.Tick));
        return Task.CompletedTask;
    }

    // Each hold has its own name, so that the drill does not wait for the lease of an earlier one to expire.
    private async Task HoldAsync(int number, CancellationToken stop)
    {
        await using var held = await doozer.AcquireLockAsync($"drill-{Environment.ProcessId}-{number}", stop);
        var acquired = new DrillEvent(DrillEventKind.LockAcquired);
        DrillEvent.Print(acquired);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stop);
        await Task.Delay(Timeout.Infinite, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        DrillEvent.Print(new(DrillEventKind.LockLost, Began: acquired.Time));
    }

    private async Task WriteAsync(int number, CancellationToken stop)
    {
        var value = $"{Environment.ProcessId}-{number}";
        DrillEvent.Print(new(DrillEventKind.WriteBegan, FileOf(plan.Name), value));
        await doozer.SetAsync(FileOf(plan.Name), value, Revision.Clobber, stop);
        DrillEvent.Print(new(DrillEventKind.Write, FileOf(plan.Name), value));
    }

    private async Task ReadAsync(int number, CancellationToken stop)
    {
        var path = FileOf(plan.Callers[number % plan.Callers.Length]);
        var began = Stopwatch.GetTimestamp();
        var entry = await doozer.GetAsync(path, cancellationToken: stop);
        DrillEvent.Print(new(DrillEventKind.Read, path, entry?.Text, began));
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        await foreach (var change in doozer.WatchAsync(FileOf(plan.Name), null, stop))
        {
            DrillEvent.Print(new(DrillEventKind.Change, change.Path, change.Text));
        }
    }
}
