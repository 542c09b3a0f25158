using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer dump</c></summary>
internal sealed class DumpCommand : Verb
{
    internal override string Name => "dump";

    internal override string Arguments => "<glob>";

    internal override string Summary => "print files as text, for 'load'";

    internal override string Details => $"""
        Prints a consistent snapshot of all files that match <glob>. 'doozer load' writes
        them to another cluster:

          doozer dump '/config/**' > config.txt
          doozer -a 'doozer:?ca=10.0.1.1' load < config.txt

        With -r, it prints the files at an earlier revision that is still in the history.
        Use that to recover deleted files.

        It omits files below /ctl and ephemeral files, such as locks, and reports how many
        expiring files it omits. The exit code is 3 if no other file matches.

        {TreeFile.Help}
        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        bool isEmpty;
        try
        {
            var snapshot = new SnapshotReader(session, context.Path, context.Options.Revision) { IsCopy = true };
            isEmpty = await PrintAsync(context, snapshot.ReadFilesAsync(cancellationToken), cancellationToken);
            await new TransactionEvidence(context, session).WarnOfPartialCopyAsync(context.Path, cancellationToken);
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.UnknownVerb)
        {
            // The earliest versions have no snapshots. Later versions cannot read their data, so a dump is the migration path.
            long revision = await context.GetRevisionAsync(session, cancellationToken);
            IAsyncEnumerable<SnapshotFile> listed = session.Client
                .WalkAsync(context.Path, Session.At(revision), cancellationToken)
                .Select(file => new SnapshotFile { Path = file.Path, Value = UnsafeByteOperations.UnsafeWrap(file.Value) });
            isEmpty = await PrintAsync(context, listed, cancellationToken);
        }

        if (isEmpty)
        {
            string? hint = await context.GetDirectoryHintAsync(session, cancellationToken);
            context.Console.WriteError(hint ?? $"No file to dump matches {context.Path}");
            return ExitCode.NoFile;
        }

        return ExitCode.Success;
    }

    /// <summary>Prints the files; returns true if there was nothing to print.</summary>
    private static async Task<bool> PrintAsync(
        VerbContext context, IAsyncEnumerable<SnapshotFile> files, CancellationToken cancellationToken)
    {
        bool isEmpty = true;
        var omitted = new OmittedFiles();
        await foreach (SnapshotFile file in files)
        {
            if (TreeFile.IsClusterLocal(file))
            {
                omitted.Add(file.Path, file.Value.Span, file.Lease);
                continue;
            }

            isEmpty = false;
            DumpedState.Write(context.Output, file.Path, file.Value.Span);
            await context.Output.FlushIfLargeAsync(cancellationToken);
        }

        if (omitted.Notice is { } notice)
        {
            context.Console.WriteWarning(notice);
        }

        return isEmpty;
    }
}
