using System.CommandLine;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Journal;

namespace Doozer.Silo;

/// <summary>The <c>doozerd</c> command: parses the arguments and maps failures to exit codes.</summary>
internal static class SiloCommand
{
    /// <summary>The exit code for an error that the user must fix before the next start.</summary>
    public const int UsageError = 1;

    public const int FatalError = 2;

    /// <summary>Runs the command.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        EmbeddedSqlite.Register();
        var command = SiloCommandLine.Create();
        var result = command.Parse(args);
        if (result.Errors.Count > 0)
        {
            // The parser's error may name the wrong argument: it reads -attach as -a with the value "ttach".
            var known = command.Options.Union(result.CommandResult.Command.Options)
                .SelectMany(option => option.Aliases.Append(option.Name)).ToList();
            var unknown = args.Select(argument => argument.Split('=')[0])
                .Where(name => name.Length > 2 && name[0] == '-' && !known.Contains(name))
                .OrderByDescending(name => result.Errors[0].Message.Contains($"'{name}'", StringComparison.Ordinal))
                .FirstOrDefault();
            var meant = unknown is null ? null : Spelling.FindNearest(unknown, known);
            var error = DescribeSwitch(command, result, args) ?? result.Errors[0].Message;
            var help = RecoveryCommandLine.IsOffline(result) ? $"doozerd {result.CommandResult.Command.Name}" : "doozerd";
            var hint = meant is null ? "" : $" Did you mean {meant}?";
            return Fail($"{error}{hint} Run '{help} -h' for the options.", UsageError);
        }

        if (result.Action is { Terminating: true } builtIn && builtIn != command.Action)
        {
            return result.Invoke();
        }

        if (SiloCommandLine.WantsVersion(result))
        {
            Console.WriteLine($"doozerd {BuildName.Text} on .NET {Environment.Version}");
            return 0;
        }

        if ((SystemLibraries.FindGlibcProblem() ?? SystemLibraries.FindOpenSslProblem()) is { } missing)
        {
            return Fail(missing, UsageError);
        }

        try
        {
            var stop = StopSignals.Listen();
            ServedSiloCommandLine.RequireNoConflict(result);
            if (RecoveryCommandLine.FindBackupDump(result) is { } dump)
            {
                await OfflineDump.PrintBackupAsync(
                    dump.File, dump.Selection, RecoveryCommandLine.StoreOf(result), Console.OpenStandardOutput(), Report, stop);
                return 0;
            }

            if (RecoveryCommandLine.FindBackupToVerify(result) is { } backup)
            {
                await Console.Out.WriteAsync(BackupReader.Verify(backup));
                return 0;
            }

            var external = ExternalSettings.Read(Environment.CurrentDirectory, Environment.GetEnvironmentVariables());
            if (RecoveryCommandLine.WantsCopyDeleted(result))
            {
                var discarded = RecoveryCommandLine.DiscardedStores(result);
                Report(DamagedCopyRemoval.Run(SiloCommandLine.ReadData(result, external), discarded));
                return 0;
            }

            if (RecoveryCommandLine.WantsDump(result))
            {
                var directory = SiloCommandLine.ReadData(result, external);
                await StoppedNodeData.PrintAsync(
                    directory, RecoveryCommandLine.StoreOf(result), RecoveryCommandLine.AcceptsPrefix(result),
                    Console.OpenStandardOutput(), stop);
                return 0;
            }

            ServedSiloCommandLine.DiscardReplaced(result, external);
            var settings = await TransientSettings.ReadAsync(
                () => SiloCommandLine.Read(result, external), Console.Error.WriteLine, TimeProvider.System, stop);
            if (settings.IsOffline || RecoveryCommandLine.NamesSilo(result))
            {
                var variables = new ConfigurationBuilder().AddEnvironmentVariables().Build();
                var application = new ApplicationSettings(result, variables, Environment.CurrentDirectory, Report);
                settings = await application.ApplyAsync(settings, external, stop);
            }

            settings.RequireSafe();
            if (settings.IsOffline)
            {
                await DirectoryPreparation.RunAsync(settings, stop);
                return 0;
            }

            await using var process = new SiloProcess(settings, stop);
            return await process.RunAsync() ? 0 : FatalError;
        }
        catch (OperationCanceledException) when (RecoveryCommandLine.IsOffline(result))
        {
            return Fail("interrupted; nothing has changed", UsageError);
        }
        catch (Exception exception) when (exception is OperationCanceledException or OutputClosedException)
        {
            // The node was stopped before it served, for example while it waited for peers, or its output pipe was closed.
            return 0;
        }
        catch (Exception exception) when (exception.GetBaseException() is OutOfMemoryException)
        {
            return Fail(Orleans.Doozer.ProcessLimits.OutOfMemoryMessage, FatalError);
        }
        catch (JournalException exception) when (exception.Cause != JournalFailure.Other)
        {
            return Fail(exception.Message, FatalError);
        }
        catch (Microsoft.AspNetCore.Connections.AddressInUseException)
        {
            // The port was free when it was checked, but another process bound it first.
            return Fail(
                "another process took one of this node's ports during the start; stop that process, or choose another -l",
                UsageError);
        }
        catch (Exception exception) when (exception is SettingsException or CommandException or JournalException
            or OrleansConfigurationException or RegisterConfigurationException or NewerStoreException or InvalidDataException
            or IOException or UnauthorizedAccessException)
        {
            return Fail(exception.Message, UsageError);
        }
    }

    /// <summary>Describes an invalid value of a Boolean option, or returns null if there is none.</summary>
    internal static string? DescribeSwitch(RootCommand command, ParseResult result, string[] args) =>
        (from word in result.UnmatchedTokens
         from name in command.Options.OfType<Option<bool>>().SelectMany(option => option.Aliases.Append(option.Name))
         where args.Contains($"{name}={word}") || args.Zip(args.Skip(1)).Contains((name, word))
         select $"{name}: write true or false, not '{word}'.").FirstOrDefault();

    private static void Report(string message) => Console.Error.WriteLine($"doozerd: {ErrorText.Sanitize(message)}");

    private static int Fail(string message, int status)
    {
        Report(message);
        return status;
    }
}
