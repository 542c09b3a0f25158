using System.Text;
using Microsoft.Extensions.Time.Testing;

namespace Doozer.Cli.Tests.Support;

/// <summary>
/// Runs the real command line in this process. The test controls the streams, environment, randomness and time.
/// </summary>
internal sealed class CommandRun
{
    internal Dictionary<string, string> Environment { get; } = [];

    internal Stream Output { get; init; } = new MemoryStream();

    /// <summary>Gets the clock, which advances only when the command sleeps, so that a delay takes no real time.</summary>
    internal FakeTimeProvider Time { get; init; } = new ManualTime();

    internal List<TimeSpan> Pauses { get; } = [];

    internal async Task<CommandResult> RunAsync(string[] args, byte[] input, CancellationToken cancellationToken = default)
    {
        using var error = new MemoryStream();
        var console = new CliConsole(new MemoryStream(input), Output, error)
        {
            Variable = name => Environment.GetValueOrDefault(name),
            Random = new FirstRandom(),
            Time = Time,
            SelfCommandLine = [Path.Combine(AppContext.BaseDirectory, "doozer")],
            DelayAsync = PauseAsync,
        };

        // A test that hangs fails instead of blocking the suite.
        int exitCode = await Program.RunAsync(args, console, cancellationToken).WaitAsync(TimeSpan.FromSeconds(60), CancellationToken.None);
        byte[] output = Output is MemoryStream memory ? memory.ToArray() : [];
        return new CommandResult(exitCode, output, Encoding.UTF8.GetString(error.ToArray()));
    }

    internal static Task<CommandResult> OfAsync(params string[] args) => new CommandRun().RunAsync(args, []);

    internal static Task<CommandResult> WithInputAsync(string input, params string[] args) =>
        new CommandRun().RunAsync(args, Encoding.UTF8.GetBytes(input));

    private async Task PauseAsync(TimeSpan delay, CancellationToken cancellationToken)
    {
        Pauses.Add(delay);
        Time.Advance(delay);
        await Task.Yield();
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Fires timers of up to 100 ms in real time, because a lock is held for that long before it is monitored.</summary>
    private sealed class ManualTime : FakeTimeProvider
    {
        private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            dueTime > TimeSpan.Zero && dueTime <= Moment ? TimeProvider.System.CreateTimer(callback, state, dueTime, period) : base.CreateTimer(callback, state, dueTime, period);
    }

    /// <summary>Always picks the first remaining item, so that addresses are tried in URI order.</summary>
    private sealed class FirstRandom : Random
    {
        public override int Next(int maxValue) => 0;

        public override double NextDouble() => 0;
    }
}

/// <summary>The exit code and output of a run.</summary>
internal sealed record CommandResult(int ExitCode, byte[] OutputBytes, string Error)
{
    internal string Output => Encoding.UTF8.GetString(OutputBytes);
}
