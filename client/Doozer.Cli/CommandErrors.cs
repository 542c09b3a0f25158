using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli;

/// <summary>A failure with its own exit code.</summary>
internal sealed class ExitException(string message, int exitCode) : CommandException(message)
{
    internal int ExitCode => exitCode;
}

/// <summary>The command line is invalid. The printed message ends with a pointer to the help.</summary>
internal sealed class UsageException(string message, string? verb = null) : CommandException(message)
{
    internal string Hint { get; } = verb is null ? "run 'doozer -h'" : $"run 'doozer help {verb}'";
}

/// <summary>A write was sent but no response arrived. It may have been applied, or may be applied later.</summary>
internal sealed class OutcomeUnknownException(string reason)
    : CommandException($"outcome unknown: {reason}; the change may or may not have happened, read the file before you try again");
