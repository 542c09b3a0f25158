namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// A process that repeatedly acquires a lock, writes through it and releases it. It prints timestamps from the machine-wide
/// clock.
/// </summary>
internal static class LockHolder
{
    public const string Lock = "script/locks";
    public const string Written = "/script/written";
    private static readonly TimeSpan LongestHold = TimeSpan.FromMilliseconds(10);

    public static async Task<int> RunAsync(string uri, TimeSpan lease, CancellationToken stop)
    {
        await using var doozer = DoozerClient.Connect(uri, new DoozerClientOptions { LeaseTime = lease, SinglePort = Programs.TakesSinglePort });
        await doozer.RevisionAsync(cancellationToken: stop);
        Print("ready", default);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await HoldAsync(doozer, stop);
            }
            catch (Exception exception) when (exception is DoozerException or OperationCanceledException)
            {
                // Failures are expected during fault injection, so the loop retries.
            }
        }

        return 0;
    }

    private static async Task HoldAsync(DoozerClient doozer, CancellationToken stop)
    {
        await using var held = await doozer.AcquireLockAsync(Lock, stop);
        Print("held", held.Token);
        await using var lost = held.Lost.Register(() => Print("lost", held.Token));
        await Task.Delay(LongestHold * Random.Shared.NextDouble(), stop);
        await held.Transaction().Set(Written, BitConverter.GetBytes(held.Token.Value)).CommitAsync(stop);

        // This is printed before the release, so no other process can acquire the lock earlier.
        Print("released", held.Token);
    }

    private static void Print(string what, Revision token) => Console.WriteLine($"{what} {token} {TimeProvider.System.GetTimestamp()}");
}
