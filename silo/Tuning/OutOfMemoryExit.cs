using System.Runtime.InteropServices;
using Orleans.Doozer;

namespace Doozer.Silo;

/// <summary>
/// Exits the process when the heap is exhausted. Kestrel, Orleans and async methods catch the exception like any other, so it can
/// silently end an accept loop or a timer. Logging and an orderly shutdown need memory themselves.
/// </summary>
internal static class OutOfMemoryExit
{
    private const int ProbeBytes = 16 << 10;

    // Writing the message needs memory too.
    private const int ReserveBytes = 1 << 20;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    // The code that failed may know more, such as how much memory the store needs.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(2);

    /// <summary>Starts a thread that watches the heap until the process exits.</summary>
    public static void Start(int exitCode)
    {
        var message = $"doozerd: {ProcessLimits.OutOfMemoryMessage}{Environment.NewLine}";

        // The first write initializes the console, which needs memory.
        using var error = Console.OpenStandardError();
        error.Write([]);
        var limit = ProcessLimits.Memory;
        var isExhausted = false;
        var reserve = GCHandle.Alloc(GC.AllocateUninitializedArray<byte>(ReserveBytes));
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
        {
            // In a mostly empty heap, the cause is one absurd length, which fails only its own request.
            if (thrown.Exception is OutOfMemoryException && GC.GetTotalMemory(forceFullCollection: false) > limit / 4)
            {
                Volatile.Write(ref isExhausted, true);
            }
        };
        new Thread(Watch) { IsBackground = true, Name = "doozer-memory" }.UnsafeStart();

        void Watch()
        {
            // The runtime needs memory to raise the event, so the thread also tests the heap itself.
            while (!Volatile.Read(ref isExhausted) && CanAllocate())
            {
                Thread.Sleep(CheckInterval);
            }

            // An exception here aborts the process, which is an exit too.
            Thread.Sleep(GracePeriod);
            reserve.Free();
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            Console.Error.Write(message);
            Environment.Exit(exitCode);
        }
    }

    private static bool CanAllocate()
    {
        try
        {
            GC.KeepAlive(new byte[ProbeBytes]);
            return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
    }
}
