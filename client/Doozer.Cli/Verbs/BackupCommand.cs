using System.Globalization;
using Doozer.Cli.Copies;
using Doozer.Cli.Sessions;
using Google.Protobuf;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer backup</c></summary>
internal sealed class BackupCommand : Verb
{
    private const string StandardOutput = "-";
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    internal override string Name => "backup";

    internal override string Arguments => "<file>";

    internal override string Summary => "copy the whole store into a local file";

    internal override IEnumerable<string> Synonyms => ["snapshot", "restore"];

    internal override string Details => """
        Copies all files of the cluster, as they are at one moment, into a local file. The
        cluster works on meanwhile; any node will do. At the end it prints the revision:

          doozer backup /backups/doozer-$(date +%F)
          revision 48213: 1024 files, 3471 KiB

        In a crontab write \% for %.

        The file gets its name only when it is whole and on the disk; an older one of that
        name stays until then. With - it goes to standard output.

        It needs a majority of the voters. When that is lost, save what a surviving node has:
        'doozer status' prints its revision, and -r takes it:

          doozer -a 'doozer:?ca=10.0.0.2' -r 48213 backup /backups/rescued

        To make a new cluster from it, start one node with an empty data directory:

          doozerd -l 10.0.0.1:8046 -d /var/lib/doozer --restore /backups/doozer-2026-12-18

        """;

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        using Session session = await context.OpenSessionAsync(cancellationToken);
        session.Notice = context.Console.WriteError;
        var copy = new SnapshotReader(session, "/**", context.Options.Revision);
        if (context.Path == StandardOutput)
        {
            await CopyAsync(context, copy, bytes =>
            {
                context.Output.Write(bytes.Span);
                return context.Output.FlushIfLargeAsync(cancellationToken);
            }, cancellationToken);
            await context.Output.FlushAsync(cancellationToken);
            context.Console.WriteError(Describe(copy));
            return ExitCode.Success;
        }

        try
        {
            using var file = new WholeFile(context.Path);
            await CopyAsync(context, copy, bytes => file.WriteAsync(bytes.Memory, cancellationToken).AsTask(), cancellationToken);
            file.Complete();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"cannot write {context.Path}: {exception.Message}");
        }

        context.Output.Write(Describe(copy) + "\n");
        return ExitCode.Success;
    }

    private static async Task CopyAsync(
        VerbContext context, SnapshotReader copy, Func<ByteString, Task> writeAsync, CancellationToken cancellationToken)
    {
        long shown = context.Console.Time.GetTimestamp();
        long bytes = 0;
        await foreach (ByteString chunk in copy.ReadChunksAsync(cancellationToken))
        {
            await writeAsync(chunk);
            bytes += chunk.Length;
            if (context.Console.Time.GetElapsedTime(shown) >= ProgressInterval)
            {
                shown = context.Console.Time.GetTimestamp();
                context.Console.WriteError(string.Create(CultureInfo.InvariantCulture, $"{bytes >> 20} of about {copy.Header.SizeBytes >> 20} MiB"));
            }
        }
    }

    private static string Describe(SnapshotReader copy) => string.Create(
        CultureInfo.InvariantCulture, $"revision {copy.Header.Revision}: {copy.Header.Files} files, {(copy.Header.SizeBytes + 1023) >> 10} KiB");
}
