using Microsoft.Extensions.DependencyInjection;

#pragma warning disable CA2007 // A reader's calls must continue on its agent's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Asks the subscriber's silo how far a slow call has come. A follower that hangs also blocks its grain's mailbox, so the batches
/// before it would otherwise time out in its place.
/// </summary>
internal sealed class FollowerMonitor(IServiceProvider services, StreamStore store, ReaderLog log)
{
    private static readonly TimeSpan FirstPause = DeliveryTable.SlowTime * 1.25;
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly OrleansInternals _orleans = services.GetRequiredService<OrleansInternals>();
    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();

    /// <summary>Returns a call's answer, or earlier, the batches that it has handled before a slow follower.</summary>
    public async Task<Answer> WaitAsync(Task<Answer> call, GrainId subscriber, long delivery)
    {
        for (var pause = FirstPause; ; pause = TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, MaxPause.Ticks)))
        {
            await ((Task)call).WaitAsync(pause, store.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (call.IsCompleted)
            {
                return await call;
            }

            if (await TryAskAsync(subscriber, delivery) is int followers)
            {
                call.Ignore();
                return Answer.Handled with { Followers = followers };
            }
        }
    }

    private async Task<object?> TryAskAsync(GrainId subscriber, long delivery)
    {
        using var scope = UnsampledScope.Start();
        try
        {
            var silo = await _grains.GetGrain<IManagementGrain>(0).GetActivationAddress(_grains.GetGrain(subscriber)).AsTask()
                .WaitAsync(Timeout, store.Time);
            if (silo is null)
            {
                return null;
            }

            return await _orleans.SendCommandAsync(_grains, silo, store.Provider, ClientLocationCheck.Command, delivery)
                .WaitAsync(Timeout, store.Time);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // The question is repeated, and the call itself reports a silo that stays unreachable.
            log.ProgressUnknown(subscriber, exception);
            return null;
        }
    }
}
