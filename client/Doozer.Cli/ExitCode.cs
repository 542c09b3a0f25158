using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli;

/// <summary>The exit codes scripts may rely on.</summary>
internal static class ExitCode
{
    internal const int Success = 0;

    /// <summary>A file does not have the expected revision, or a condition is false. A script may reread and retry.</summary>
    internal const int RevisionMismatch = 1;

    internal const int Failure = 2;

    /// <summary>The file does not exist (<c>get</c> and others).</summary>
    internal const int NoFile = 3;

    /// <summary>
    /// The lock was lost and the child command was terminated. <c>lock</c> and <c>elect</c> use this and the following codes,
    /// because 1 to 3 may come from the child command.
    /// </summary>
    internal const int LockLost = 123;

    /// <summary>The lock was not acquired within the timeout.</summary>
    internal const int LockTimeout = 124;

    /// <summary>Another failure prevented the child command from running.</summary>
    internal const int LockFailure = 125;

    /// <summary>The child command cannot be executed. Shells use the same code.</summary>
    internal const int CannotRun = 126;

    /// <summary>The child command does not exist. Shells use the same code.</summary>
    internal const int NotFound = 127;

    /// <summary>Determines whether a failure has an exit code that a child command could have too.</summary>
    internal static bool IsOrdinary(Exception exception) =>
        exception is (CommandException or Orleans.Doozer.DoozerException) and not ExitException { ExitCode: >= LockLost };

    internal static int Of(CommandException exception) => exception switch
    {
        ExitException exit => exit.ExitCode,
        ServerErrorException { Code: ServerError.RevisionMismatch } => RevisionMismatch,
        _ => Failure,
    };
}
