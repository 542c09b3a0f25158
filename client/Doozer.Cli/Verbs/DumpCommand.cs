using Doozer.Cli.Calls;
using Doozer.Cli.Copies;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Protocol;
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

        It omits files below /ctl and ephemeral files, such as locks. The exit code is 3 if
        no other file matches.

        {TreeFile.Help}
        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        bool isEmpty;
        try
        {
            isEmpty = await PrintAsync(context, new SnapshotReader(session, context.Path, context.Options.Revision).ReadFilesAsync(cancellationToken), cancellationToken);
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.UnknownVerb)
        {
            // The first versions send no copies. Their data cannot be read by later ones, so this is how their files move on.
            List<Response> files = await FileList.ReadAsync(
                session.AskAsync, context.Path, await context.GetRevisionAsync(session, cancellationToken), cancellationToken);
            isEmpty = await PrintAsync(
                context, files.Select(file => new SnapshotFile { Path = file.Path, Value = file.Value }).ToAsyncEnumerable(), cancellationToken);
        }

        if (isEmpty)
        {
            context.Console.WriteError(await context.FindDirectoryAsync(session, cancellationToken) ?? $"No file to dump matches {context.Path}");
            return ExitCode.NoFile;
        }

        return ExitCode.Success;
    }

    /// <summary>Whether there was nothing to print.</summary>
    private static async Task<bool> PrintAsync(VerbContext context, IAsyncEnumerable<SnapshotFile> files, CancellationToken cancellationToken)
    {
        bool isEmpty = true;
        await foreach (SnapshotFile file in files)
        {
            if (TreeFile.IsOfCluster(file))
            {
                continue;
            }

            isEmpty = false;
            DumpFormat.Write(context.Output, file.Path, file.Value.Span);
            await context.Output.FlushIfLargeAsync(cancellationToken);
        }

        return isEmpty;
    }
}
