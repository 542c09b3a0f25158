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
        CommandTree? tree = null;
        try
        {
            if (args is [Completer.CommandName])
            {
                return await Completer.RunAsync(console, VerbList.All, cancellationToken);
            }

            tree = new(console, VerbList.All);
            return await tree.RunAsync(args, cancellationToken);
        }
        catch (OutputClosedException)
        {
            return ExitCode.Success;
        }
        catch (UsageException exception)
        {
            Report($"{exception.Message}; {exception.Hint}");
            return ExitCode.Of(exception);
        }
        catch (CommandException exception)
        {
            Report($"{exception.Message}");
            return ExitCode.Of(exception);
        }
        catch (Exception exception) when (exception is DoozerException or ValueCodecException)
        {
            Report($"{exception.Message}");
            return ExitCode.Failure;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            Report("interrupted");
            return ExitCode.Failure;
        }
        catch (OutOfMemoryException)
        {
            Report("the command ran out of memory; give it more, or run it on a smaller input or on fewer files");
            return ExitCode.Failure;
        }
        catch (Exception exception)
        {
            // This is a bug in the program. It is still reported as one line, without a stack trace.
            Report($"this is a bug in doozer, please report it: {exception.GetType().Name}: {exception.Message}");
            return ExitCode.Failure;
        }

        void Report(string message) => (tree?.Console ?? console).WriteError($"Error: {message}");
    }
}
