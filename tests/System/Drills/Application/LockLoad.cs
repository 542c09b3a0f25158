namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Repeatedly acquires one lock, writes through it and releases it.</summary>
internal static class LockLoad
{
    public const string Written = "/drill/written";
    private static readonly TimeSpan LongestHold = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns the file during whose existence a process that has acquired the lock defers its write.</summary>
    public static string GateOf(NodePlan plan) => $"{plan.Home}.gate";

    public static async Task RunAsync(NodePlan plan, IDoozer doozer, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await HoldAsync(GateOf(plan), doozer, stop);
            }
            catch (Exception exception) when (exception is DoozerException or OperationCanceledException)
            {
                DrillEvent.Print(new(DrillEventKind.CallFailed, Value: exception.Message));
            }
        }
    }

    private static async Task HoldAsync(string gate, IDoozer doozer, CancellationToken stop)
    {
        await using var held = await doozer.AcquireLockAsync("drill/locks", stop);
        Print(DrillEventKind.LockAcquired);
        await using var lost = held.Lost.Register(() => Print(DrillEventKind.LockLost));
        await Task.Delay(LongestHold * Random.Shared.NextDouble(), stop);
        if (File.Exists(gate))
        {
            Print(DrillEventKind.WriteDeferred);
            while (File.Exists(gate))
            {
                await Task.Delay(LongestHold, stop);
            }
        }

        // The write ignores Lost, as a process does that is paused right after checking it.
        var result = await held.Transaction().Set(Written, BitConverter.GetBytes(held.Token.Value)).CommitAsync(stop);
        Print(result.Succeeded ? DrillEventKind.Write : DrillEventKind.WriteFenced);

        // This is printed before the release, so no other process can acquire the lock earlier.
        Print(DrillEventKind.LockLost);

        void Print(DrillEventKind kind) => DrillEvent.Print(new(kind) { Numbers = [held.Token.Value] });
    }
}
