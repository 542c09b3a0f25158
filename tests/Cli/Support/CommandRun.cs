using System.Text;
using System.Text.RegularExpressions;

namespace Doozer.Cli.Tests.Support;

/// <summary>
/// Runs the real command line in this process. The test controls the streams, environment, randomness and time.
/// </summary>
internal sealed class CommandRun
{
    // Without it, a command that is given no address would contact a doozerd that runs on the developer's machine.
    private static readonly string DeadUri = $"doozer:?ca={ScriptedPeer.DeadAddress()}";

    internal Dictionary<string, string> Environment { get; } = new() { ["DOOZER_URI"] = DeadUri };

    internal Stream Output { get; init; } = new MemoryStream();

    /// <summary>Gets the clock, which advances only when the command backs off or the test advances it.</summary>
    internal VirtualTime Time { get; } = new() { PausesInRealTime = true };

    /// <summary>Gets the text that the user types at the terminal, or null for a script.</summary>
    internal string? Answer { get; init; }

    internal List<TimeSpan> Pauses { get; } = [];

    internal async Task<CommandResult> RunAsync(string[] args, byte[] input, CancellationToken cancellationToken = default)
    {
        using var error = new MemoryStream();
        var console = new CliConsole(new MemoryStream(input), Output, error)
        {
            Variable = name => Environment.GetValueOrDefault(name),
            Random = new FirstRandom(),
            Time = Time,
            OpenTerminal = () => Answer is null ? null : new StringReader(Answer),
            SelfCommandLine = [Programs.Doozer],
            DelayAsync = PauseAsync,
        };

        // A test that hangs fails instead of blocking the suite.
        int exitCode = await Program.RunAsync(args, console, cancellationToken).WaitAsync(TestTimes.Hang, CancellationToken.None);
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

    /// <summary>Always picks the first remaining item, so that addresses are tried in URI order.</summary>
    private sealed class FirstRandom : Random
    {
        public override int Next() => 0;

        public override int Next(int maxValue) => 0;

        public override double NextDouble() => 0;
    }
}

/// <summary>The exit code and output of a run.</summary>
/// <remarks>
/// Suggested commands repeat the address, whose port differs in each run. <see cref="Output"/> and <see cref="Error"/> omit it.
/// </remarks>
internal sealed partial record CommandResult(int ExitCode, byte[] OutputBytes, string ExactError)
{
    internal string Output => SuggestedAddress().Replace(Encoding.UTF8.GetString(OutputBytes), "");

    internal string Error => SuggestedAddress().Replace(ExactError, "");

    [GeneratedRegex("(?<='doozer) -a \"[^\"]*\"")]
    private static partial Regex SuggestedAddress();
}
