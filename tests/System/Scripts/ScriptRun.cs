using System.Globalization;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>Indicates that a script found a violation.</summary>
internal sealed class ScriptFailure(string message) : Exception(message);

/// <summary>
/// Provides every script with a seed, progress output, cancellation by signal, and logs that are kept after a failure.
/// </summary>
internal sealed class ScriptRun
{
    private const int Failed = 1;
    private const int Interrupted = 2;
    private static readonly AsyncLocal<TextWriter> Redirected = new();
    private readonly long _start = TimeProvider.System.GetTimestamp();

    private ScriptRun(int seed, CancellationToken stop)
    {
        Random = new Random(seed);
        Stop = stop;
    }

    /// <summary>Gets or sets the destination of the scripts that the caller starts. The default is the console.</summary>
    public static TextWriter Output
    {
        get => Redirected.Value ?? Console.Out;
        set => Redirected.Value = value;
    }

    /// <summary>Gets the source of all randomness. A seed reproduces the choices, but not the timing of processes.</summary>
    public Random Random { get; }

    /// <summary>Gets the token that is canceled when the operator interrupts the script.</summary>
    public CancellationToken Stop { get; }

    /// <summary>Runs a randomized script.</summary>
    /// <param name="seed">The seed, or null for a random one.</param>
    /// <param name="act">The script, which returns its summary.</param>
    /// <param name="stop">Cancels the script.</param>
    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(int? seed, Func<ScriptRun, Task<string>> act, CancellationToken stop)
    {
        var drawn = seed ?? Random.Shared.Next();
        var run = new ScriptRun(drawn, stop);
        run.Print(Text($"to repeat the random choices: --seed {drawn}"));
        return run.GuardAsync(act);
    }

    /// <summary>Runs a script that uses no randomness.</summary>
    /// <param name="act">The script, which returns its summary.</param>
    /// <param name="stop">Cancels the script.</param>
    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(Func<ScriptRun, Task<string>> act, CancellationToken stop) => new ScriptRun(0, stop).GuardAsync(act);

    /// <summary>Starts a cluster and stops it afterward. Its logs and data are kept after a failure.</summary>
    public async Task<string> WithClusterAsync(ClusterPlan plan, Func<DoozerdCluster, Task<string>> act)
    {
        await using var cluster = new DoozerdCluster(plan);
        try
        {
            var start = TimeProvider.System.GetTimestamp();
            await cluster.StartNodesAsync();
            Print(Text($"{plan.Addresses.Count} nodes vote, {Since(start)} after the first was started; logs in {cluster.Root}"));
            return await act(cluster);
        }
        catch (Exception) when (!Stop.IsCancellationRequested)
        {
            cluster.IsKept = true;
            Print($"the nodes' logs and data are kept in {cluster.Root}");
            throw;
        }
    }

    public void Print(string line) =>
        Output.WriteLine(Text($"{TimeProvider.System.GetElapsedTime(_start).TotalSeconds,7:0.0} s  {line}"));

    /// <summary>Returns a random duration up to a limit.</summary>
    public TimeSpan Draw(TimeSpan limit) => limit * Random.NextDouble();

    /// <summary>Returns the items in random order.</summary>
    public List<T> Shuffle<T>(IEnumerable<T> things)
    {
        var shuffled = things.ToArray();
        Random.Shuffle(shuffled);
        return [.. shuffled];
    }

    /// <summary>Formats the time since a timestamp.</summary>
    public static string Since(long start) => Seconds(TimeProvider.System.GetElapsedTime(start));

    public static string Seconds(TimeSpan time) => Text($"{time.TotalSeconds:0.00} s");

    public static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    /// <summary>Formats the median and maximum of the durations.</summary>
    public static string Summary(IReadOnlyCollection<TimeSpan> times) =>
        times.Count == 0 ? "none" : $"median {Seconds(times.Order().ElementAt(times.Count / 2))}, longest {Seconds(times.Max())}";

    private async Task<int> GuardAsync(Func<ScriptRun, Task<string>> act)
    {
        try
        {
            Print($"OK: {await act(this)}");
            return 0;
        }
        catch (OperationCanceledException) when (Stop.IsCancellationRequested)
        {
            Print("interrupted");
            return Interrupted;
        }
        catch (Exception exception) when (exception is ScriptFailure or TimeoutException or MissingNativeCodeException)
        {
            Print($"FAILED: {exception.Message}");
            return Failed;
        }
    }
}
