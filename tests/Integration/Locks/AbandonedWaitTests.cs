using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>A client removes the queue entry of a canceled or timed-out wait in the background.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class AbandonedWaitTests
{
    private const string Name = "report";

    [Fact]
    public async Task TryAcquire_BeforeTheAbandonedEntryIsRemoved_IsNotBlockedByIt()
    {
        var delay = new WriteDelay();
        await using var cluster = await TestCluster.StartAsync(
            1, options => options.ConfigureClient = client => client.AddOutgoingGrainCallFilter(delay.InvokeAsync));
        var held = await cluster.ClientOf(0).AcquireLockAsync(Name);
        using var stop = new CancellationTokenSource();
        var waiting = cluster.Client.AcquireLockAsync(Name, stop.Token);
        await cluster.UntilAsync(
            () => cluster.Node(0).Store.Current.Stat(LockFile.PathOf(Name)).Length == 2, "the waiter is not queued");
        await cluster.Client.NopAsync();

        var removal = delay.DelayNextAsync();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await removal.WaitAsync(TestTimes.Hang);
        await held.DisposeAsync();

        await using var next = await cluster.Client.TryAcquireLockAsync(Name, TimeSpan.Zero);
        delay.Release();

        Assert.NotNull(next);
    }

    /// <summary>Delays one write of the external client until it is released.</summary>
    private sealed class WriteDelay
    {
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private TaskCompletionSource? _next;

        /// <summary>Delays the next write, and completes when the client has issued it.</summary>
        public Task DelayNextAsync()
        {
            var next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Write(ref _next, next);
            return next.Task;
        }

        public void Release() => _released.SetResult();

        public async Task InvokeAsync(IOutgoingGrainCallContext context)
        {
            var isWrite = context.MethodName is nameof(IStoreGrain.Write) or nameof(IStoreGrain.WriteAll);
            if (isWrite && Interlocked.Exchange(ref _next, null) is { } delayed)
            {
                delayed.SetResult();
                await _released.Task;
            }

            await context.Invoke();
        }
    }
}
