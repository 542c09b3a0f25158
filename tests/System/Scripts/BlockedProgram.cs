namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>A process that blocks the threads of its pool, and then asks for a lock that nobody else wants. Each line is what it was told.</summary>
internal static class BlockedProgram
{
    private const int Blocked = 60;
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(6);

    public static int Run(string uri)
    {
        var doozer = DoozerClient.Connect(uri);
        Ask(doozer);
        var never = new ManualResetEvent(false);

        // From a thread of the pool, as a request would: then they wait in its own queue, behind all that comes from outside.
        ThreadPool.QueueUserWorkItem(_ => Enumerable.Range(0, Blocked).ToList().ForEach(_ => Task.Run(() => never.WaitOne())));
        for (var began = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(began) < Duration;)
        {
            Ask(doozer);
        }

        never.Set();
        doozer.Dispose();
        return 0;
    }

    private static void Ask(DoozerClient doozer)
    {
        try
        {
            var held = doozer.TryAcquireLockAsync("script/blocked", TimeSpan.FromSeconds(2)).GetAwaiter().GetResult();
            Console.WriteLine(held is null ? "somebody else's" : "held");
            held?.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
        catch (DoozerException exception)
        {
            Console.WriteLine(exception.Message);
        }
    }
}
