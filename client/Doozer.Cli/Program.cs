using Doozer.Cli.CommandLine;
using Doozer.Cli.Completion;
using Doozer.Cli.Locks;
using Doozer.Cli.Verbs;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli;

/// <summary>The command <c>doozer</c>.</summary>
internal static class Program
{
    internal static Task<int> Main(string[] args)
    {
        if (args is [BoundCommand.Argument, _, _, ..])
        {
            return Task.FromResult(BoundCommand.Exec(args, CliConsole.OfProcess()));
        }

        CommandSignals.ResetChildSignal();
        return RunAsync(args, CliConsole.OfProcess(), StopSignals.Listen());
    }

    /// <summary>Runs one command; every failure becomes one line on standard error and an exit code.</summary>
    internal static async Task<int> RunAsync(string[] args, CliConsole console, CancellationToken cancellationToken)
    {
        try
        {
            return args is [Completer.CommandName]
                ? await Completer.RunAsync(console, VerbList.All, cancellationToken)
                : await new CommandTree(console, VerbList.All).RunAsync(args, cancellationToken);
        }
        catch (OutputClosedException)
        {
            return ExitCode.Success;
        }
        catch (UsageException exception)
        {
            console.WriteError($"Error: {exception.Message}; {exception.Hint}");
            return ExitCode.Of(exception);
        }
        catch (CommandException exception)
        {
            console.WriteError($"Error: {exception.Message}");
            return ExitCode.Of(exception);
        }
        catch (Exception exception) when (exception is DoozerException or ValueCodecException)
        {
            console.WriteError($"Error: {exception.Message}");
            return ExitCode.Failure;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            console.WriteError("Error: interrupted");
            return ExitCode.Failure;
        }
        catch (Exception exception)
        {
            // This is a bug in the program. It is still reported as one line, without a stack trace.
            console.WriteError(
                $"Error: this is a bug in doozer, please report it: {exception.GetType().Name}: {exception.Message}");
            return ExitCode.Failure;
        }
    }
}
