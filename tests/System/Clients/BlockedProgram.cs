using System.CommandLine;

namespace Orleans.Doozer.SystemTests;

/// <summary>
/// A process that starves its thread pool and then requests an uncontended lock. It prints one line for each result.
/// </summary>
internal static class BlockedProgram
{
    private const int Blocked = 60;
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(6);

    public static Command CreateCommand()
    {
        var uri = new Option<string>("--uri") { Required = true };
        var command = new Command("blocked") { uri };
        command.Hidden = true;
        command.SetAction(parsed => Run(parsed.GetRequiredValue(uri)));
        return command;
    }

    private static int Run(string uri)
    {
        var doozer = DoozerClient.Connect(uri);

        // Connecting may take longer than the lock's timeout on a busy machine.
        doozer.RevisionAsync().GetAwaiter().GetResult();
        Ask(doozer);
        var never = new ManualResetEvent(false);

        // Queuing from a pool thread, as a request would, puts the tasks in that thread's local queue, behind all global work.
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
            Console.WriteLine(held is null ? "held by another client" : "held");
            held?.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
        catch (DoozerException exception)
        {
            Console.WriteLine(exception.Message);
        }
    }
}
