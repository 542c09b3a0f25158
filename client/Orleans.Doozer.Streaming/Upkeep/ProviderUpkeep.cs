using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Streaming;

/// <summary>Maintains a provider's files besides its queues, while the silo is active. A failed task is repeated.</summary>
internal sealed partial class ProviderUpkeep(IServiceProvider services, string provider)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    // Marks arrive as fast as events, and take room from them.
    private static readonly TimeSpan BusyInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();

    private StreamStore Store => services.GetRequiredKeyedService<StreamStore>(provider);

    private SiloSurvey Survey => services.GetRequiredKeyedService<SiloSurvey>(provider);

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        $"{nameof(ProviderUpkeep)}-{provider}", ServiceLifecycleStage.Active, StartAsync, _ => _stopping.CancelAsync());

    // The source has no timer to release, and the loops that it cancels still read its token.
    public void Dispose() => _stopping.Cancel();

    private Task StartAsync(CancellationToken cancellationToken)
    {
        var finder = services.GetRequiredKeyedService<SubscriptionFinder>(provider);
        var encryption = services.GetRequiredKeyedService<StreamEncryption>(provider);
        var pointers = new PointerCleanup(Store.Client, Store.Files);
        Repeat("record its implicit subscribers", finder.RecordImplicitSubscribersAsync, Interval);
        Repeat("update its encryption", () => encryption.UpdateMarkerAsync(Survey.GetRoles(), _stopping.Token), Interval);
        Repeat("delete the records of removed events", CleanReasonsAsync, Interval);
        Repeat("delete the marks of delivered events", CleanMarksAsync, Interval);
        Repeat("delete the pointers of delivered timeouts", () => CleanPointersAsync(pointers), Interval);
        Repeat("move its scheduled events to their queues", MoveDelayedAsync, BusyInterval);
        return Task.CompletedTask;
    }

    private Task MoveDelayedAsync() =>
        new DelayedSchedule(Store.Client, Store.Files, Store.Time, () => Survey.GetRoles().IsCleaner(Survey.Self))
            .RunAsync(_stopping.Token);

    private async Task CleanReasonsAsync()
    {
        if (Survey.GetRoles().IsCleaner(Survey.Self))
        {
            await new RecordCleanup(Store.Client, Store.Files).RunAsync(_stopping.Token).ConfigureAwait(false);
        }
    }

    private Task CleanPointersAsync(PointerCleanup pointers) =>
        Survey.GetRoles().IsCleaner(Survey.Self) ? pointers.RunAsync(_stopping.Token) : Task.CompletedTask;

    private async Task CleanMarksAsync()
    {
        while (Survey.GetRoles().IsCleaner(Survey.Self)
            && await new MarkCleanup(Store.Client, Store.Files).RunAsync(_stopping.Token).ConfigureAwait(false))
        {
            await Task.Delay(BusyInterval, Store.Time, _stopping.Token).ConfigureAwait(false);
        }
    }

    private void Repeat(string purpose, Func<Task> task, TimeSpan retryInterval) =>
        Task.Run(() => RepeatAsync(purpose, task, retryInterval)).Ignore();

    private async Task RepeatAsync(string purpose, Func<Task> task, TimeSpan retryInterval)
    {
        var time = Store.Time;
        var logger = services.GetRequiredService<ILogger<ProviderUpkeep>>();
        var warnings = new WarningLimit(time);
        using var scope = UnsampledScope.Start();
        while (!_stopping.IsCancellationRequested)
        {
            var pause = Interval;
            try
            {
                await task().ConfigureAwait(false);
            }
            catch (Exception exception) when (!_stopping.IsCancellationRequested)
            {
                var level = warnings.NextLevel();
                LogFailed(logger, level, exception, provider, purpose);
                pause = retryInterval;
            }

            await Task.Delay(pause, time, _stopping.Token).ConfigureAwait(false);
        }
    }

    [LoggerMessage(EventId = 1, Message =
        "The stream provider '{Provider}' could not {Purpose}. It keeps trying. If this continues, check 'doozer status' and "
        + "this process's permissions.")]
    private static partial void LogFailed(ILogger logger, LogLevel level, Exception exception, string provider, string purpose);
}
