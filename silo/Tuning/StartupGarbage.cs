namespace Doozer.Silo;

/// <summary>
/// Collects the garbage of a silo's startup, and returns its memory to the operating system.
/// </summary>
internal static class StartupGarbage
{
    // The collection stops the process, so a larger heap is left to the HeapMonitor.
    private const long MaxHeapBytes = 24 << 20;

    public static void Release()
    {
        if (GC.GetTotalMemory(forceFullCollection: false) <= MaxHeapBytes)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }
}
