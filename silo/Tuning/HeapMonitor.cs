using System.Diagnostics;
using System.Runtime;
using Orleans.Doozer;

namespace Doozer.Silo;

/// <summary>Applies the <see cref="CompactionPolicy"/> to this process until it is disposed.</summary>
internal sealed class HeapMonitor : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private readonly PeriodicTimer _timer = new(CompactionPolicy.CheckInterval);
    private readonly CompactionPolicy _policy;
    private readonly Task _running;

    public HeapMonitor(long electionTimeoutMs)
    {
        // The nodes become idle together. Different delays, of 2 to 7 s, keep them from pausing together.
        _policy = new(quietChecks: Random.Shared.Next(4, 15), electionTimeoutMs);
        _running = RunAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _running;
    }

    private static void CollectInBackground() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    private static GCMemoryInfo LastFullCollection()
    {
        var background = GC.GetGCMemoryInfo(GCKind.Background);
        var blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        return background.Index > blocking.Index ? background : blocking;
    }

    private static long OldBytes(GCMemoryInfo collection)
    {
        var old = collection.GenerationInfo[GC.MaxGeneration];
        return old.SizeAfterBytes - old.FragmentationAfterBytes;
    }

    private async Task RunAsync()
    {
        // Background collections stay off, whether the policy or the operator turned them off.
        while (GCSettings.LatencyMode != GCLatencyMode.Batch && await _timer.WaitForNextTickAsync())
        {
            var action = Check();
            if (action == HeapAction.Collect)
            {
                CollectInBackground();
            }
            else if (action == HeapAction.Release)
            {
                await ReleaseAsync();
            }
        }
    }

    private HeapAction Check()
    {
        var heap = GC.GetGCMemoryInfo();
        var old = heap.GenerationInfo[GC.MaxGeneration];
        GCSettings.LatencyMode = CompactionPolicy.Choose(ProcessLimits.Memory, old.SizeAfterBytes, old.FragmentationAfterBytes);

        // In both cases, every full collection blocks.
        if (GCSettings.LatencyMode == GCLatencyMode.Batch || heap.MemoryLoadBytes >= heap.HighMemoryLoadThresholdBytes)
        {
            return HeapAction.None;
        }

        return _policy.Check(GC.GetTotalAllocatedBytes(), OldBytes(heap), OldBytes(LastFullCollection()), heap.TotalCommittedBytes);
    }

    private async Task ReleaseAsync()
    {
        var previous = LastFullCollection();
        var collection = Stopwatch.StartNew();
        CollectInBackground();
        while (LastFullCollection().Index == previous.Index && _policy.MayCompact(collection.Elapsed, OldBytes(previous)))
        {
            await Task.Delay(PollInterval);
        }

        if (_policy.MayCompact(collection.Elapsed, OldBytes(LastFullCollection())))
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
        else
        {
            _policy.OnCompactionSkipped();
        }
    }
}
