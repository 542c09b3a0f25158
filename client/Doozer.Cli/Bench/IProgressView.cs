namespace Doozer.Cli.Bench;

/// <summary>Reports the progress of a running phase on standard error.</summary>
internal interface IProgressView
{
    /// <summary>Reports progress until the phase completes.</summary>
    Task<TimeSpan> FollowAsync(string name, Recorder recorder, Task<TimeSpan> phase);
}

/// <summary>Prints one line of plain text per interval.</summary>
internal sealed class PlainProgress(Action<string> show, TimeSpan interval, TimeProvider? time = null) : IProgressView
{
    public async Task<TimeSpan> FollowAsync(string name, Recorder recorder, Task<TimeSpan> phase)
    {
        var before = 0L;
        while (!await CompletesWithinIntervalAsync(phase))
        {
            var count = recorder.Count;
            var errors = recorder.Errors.Values.Sum();
            var errorText = errors > 0 ? $", {errors} errors ({recorder.LastError})" : "";
            show($"{name}: {count} done, {(count - before) / interval.TotalSeconds:0}/s{errorText}");
            before = count;
        }

        return await phase;
    }

    private async Task<bool> CompletesWithinIntervalAsync(Task phase)
    {
        await phase.WaitAsync(interval, time ?? TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return phase.IsCompleted;
    }
}
