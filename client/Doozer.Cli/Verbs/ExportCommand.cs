using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Doozer.Cli.Importing;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Dump;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer export</c></summary>
internal sealed class ExportCommand : Verb
{
    internal override string Name => "export";

    internal override string Arguments => "<path>";

    internal override string Summary => "print a directory as appsettings.json";

    internal override string Details => """
        Prints the directory <path> as an appsettings.json that gives .NET the same settings
        as AddDoozer does. Importing the result into the same directory changes nothing:

          doozer export /config/shop > appsettings.json
          doozer import appsettings.json --prefix /config/shop --overwrite

        The export is a consistent snapshot of the current revision, or of the one given
        with -r. It omits /ctl and ephemeral files, such as locks. It fails if a value is
        binary; 'doozer dump' prints any value. The exit code is 3 if there are no files
        below <path>.

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string directory = VerbContext.DirectoryOf(context.Path, Name);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        var files = new List<TreeFile>();
        var omitted = new OmittedFiles();
        string glob = DoozerPath.Combine(directory, "**");
        var snapshot = new SnapshotReader(session, glob, context.Options.Revision) { IsCopy = true };
        await foreach (SnapshotFile file in snapshot.ReadFilesAsync(cancellationToken))
        {
            omitted.Add(file.Path, file.Value.Span, file.Lease);
            if (!TreeFile.IsClusterLocal(file))
            {
                files.Add(new(file.Path, file.Value));
            }
        }

        await new TransactionEvidence(context, session).WarnOfPartialCopyAsync(glob, cancellationToken);
        if (omitted.Notice is { } notice)
        {
            context.Console.WriteWarning(notice);
        }

        if (files.Count == 0)
        {
            context.Console.WriteError($"No files to export below {directory}");
            return ExitCode.NoFile;
        }

        context.Output.Write(
            AppSettingsWriter.Write(directory, files, warning => context.Console.WriteError($"doozer: {warning}")).Span);
        return ExitCode.Success;
    }
}
