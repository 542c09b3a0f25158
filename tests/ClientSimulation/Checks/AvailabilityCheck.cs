namespace Orleans.Doozer.ClientSimulation;

/// <summary>The operations of a client that can reach a majority succeed within their time limits.</summary>
/// <param name="world">The run.</param>
/// <param name="situation">Describes the client and the fault in each violation.</param>
internal sealed class AvailabilityCheck(World world, string situation)
{
    public static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan WatchLimit = TimeSpan.FromSeconds(8);

    /// <summary>Requires that an operation succeeds within a time from now.</summary>
    public async Task RequireAsync(string name, TimeSpan limit, Task operation)
    {
        world.Count("timed operations");
        world.Scheduler.After(limit, () =>
        {
            if (!operation.IsCompleted)
            {
                Fail($"{name} took more than {limit.TotalSeconds} s");
            }
        });
        try
        {
            await operation;
        }
        catch (Exception exception) when (exception is DoozerException or OperationCanceledException)
        {
            Fail($"{name} failed with \"{exception.Message}\"");
        }
    }

    public void Fail(string violation) =>
        world.Fail(nameof(AvailabilityCheck), $"{violation}, although a majority serves ({situation})");
}
