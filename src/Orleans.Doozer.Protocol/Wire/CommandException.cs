namespace Orleans.Doozer.Protocol.Wire;

/// <summary>An expected failure. Its message is the single line that is printed for the user.</summary>
internal class CommandException(string message, int exitCode = CommandException.FailureExitCode) : Exception(message)
{
    /// <summary>The exit code of a write that failed because the file's revision has changed.</summary>
    internal const int RevisionMismatchExitCode = 1;

    /// <summary>The exit code of every other failure.</summary>
    internal const int FailureExitCode = 2;

    internal int ExitCode { get; } = exitCode;

    /// <summary>
    /// Gets whether the cluster rejects this client or is another cluster, so that the client's locks are lost.
    /// </summary>
    internal bool IsFinal { get; init; }
}

/// <summary>The command line is invalid. The printed message ends with a pointer to the help.</summary>
internal sealed class UsageException(string message, string? verb = null) : CommandException(message)
{
    internal string Hint { get; } = verb is null ? "run 'doozer -h'" : $"run 'doozer help {verb}'";
}

/// <summary>A write was sent but no response arrived. It may have been applied, or may be applied later.</summary>
internal sealed class OutcomeUnknownException(string reason)
    : CommandException($"outcome unknown: {reason}; the change may or may not have happened, read the file before you try again")
{
    internal string Reason { get; } = reason;
}
