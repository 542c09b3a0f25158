using System.Text;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Locks;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli;

/// <summary>A command's external dependencies, so that tests can replace them.</summary>
internal sealed record CliConsole(Stream Input, Stream Output, Stream Error)
{
    /// <summary>Reads an environment variable.</summary>
    internal Func<string, string?> Variable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>Shuffles the addresses and adds jitter to retries.</summary>
    internal Random Random { get; init; } = Random.Shared;

    /// <summary>The clock that measures outages.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Opens the connections of a session.</summary>
    internal WireOpener OpenConnectionAsync { get; init; } = WireConnection.OpenAsync;

    /// <summary>Waits between two attempts to reconnect.</summary>
    internal Func<TimeSpan, CancellationToken, Task> DelayAsync { get; init; } = Task.Delay;

    /// <summary>
    /// The command line that starts this program again. On Linux, it names the running executable even if an upgrade has replaced
    /// the file. If that executable is <c>dotnet</c>, the assembly to run follows.
    /// </summary>
    internal IReadOnlyList<string> SelfCommandLine { get; init; } = Path.GetFileName(Environment.ProcessPath) == "dotnet"
        ? ["/proc/self/exe", Environment.GetCommandLineArgs()[0]]
        : ["/proc/self/exe"];

    /// <summary>Opens the terminal at which a user answers questions. It returns null in a script.</summary>
    internal Func<TextReader?> OpenTerminal { get; init; } = () => null;

    /// <summary>Gets the reaper of a command's orphans. It reaps all children, so only a whole process can have one.</summary>
    internal Lazy<OrphanReaper?> Orphans { get; init; } = new(() => null);

    /// <summary>The options of the running command, which suggested commands repeat; null until they are parsed.</summary>
    internal OptionValues? Options { get; init; }

    /// <summary>Makes the commands that a message suggests use the same cluster and store as the running command.</summary>
    internal string Address(string message) => Options is null ? message : CommandHint.Address(message, Options);

    /// <summary>Returns the text that <see cref="WriteError"/> prints for a message.</summary>
    internal string FormatError(string message) => Address(ErrorText.Sanitize(message));

    internal void WriteWarning(string warning) => WriteError($"doozer: warning: {warning}");

    /// <summary>Prints one sanitized line on standard error. It does not fail if the stream has no reader.</summary>
    internal void WriteError(string line)
    {
        try
        {
            Error.Write(Encoding.UTF8.GetBytes(FormatError(line) + "\n"));
            Error.Flush();
        }
        catch (IOException)
        {
            // The exit code still reports the outcome.
        }
    }

    /// <summary>Creates a console with the standard streams of this process.</summary>
    internal static CliConsole OfProcess() =>
        new(StandardStreams.OpenInput(), StandardStreams.OpenOutput(), StandardStreams.OpenError())
        {
            OpenTerminal = StandardStreams.OpenTerminal,
            Orphans = new(OrphanReaper.TryCreate),
        };
}
