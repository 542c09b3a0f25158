using System.Globalization;
using System.Runtime.CompilerServices;
using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer.Operations.Backups;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Copies the stores that the options of <c>doozer backup</c> select.</summary>
internal sealed class BackupWriter(VerbContext context, DoozerUri uri, bool allStores)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);
    private readonly List<(string Store, string Size)> copied = [];
    private bool isArchive;

    /// <summary>Gets the stores that the nodes have and the backup lacks.</summary>
    internal IReadOnlyList<string> Omitted { get; private set; } = [];

    /// <summary>Gets the names of the copied stores.</summary>
    internal IReadOnlyList<string> Stores => copied.ConvertAll(store => store.Store);

    /// <summary>Gets one line for each copied store.</summary>
    internal IEnumerable<string> Summary =>
        copied.Select(store => isArchive ? $"store {ServerError.Printable(store.Store)}, {store.Size}" : store.Size);

    internal async Task WriteAsync(Func<ReadOnlyMemory<byte>, Task> writeAsync, CancellationToken cancellationToken)
    {
        using Session session = Open(uri);
        StatusReport report = await session.TryGetReportAsync(cancellationToken) ?? new();
        string selected = report.Store.Length > 0 ? report.Store : BackupArchive.PlainStore;
        Dictionary<string, DoozerUri> sources = [];
        if (allStores)
        {
            sources = await FindStoresAsync(cancellationToken);
        }

        List<string> others = [.. report.Stores.Concat(sources.Keys).Except([selected])];
        Omitted = allStores ? [] : others;

        // A plain backup does not name its store, so a restore would put the files of any other store into the default one.
        isArchive = allStores || selected != BackupArchive.PlainStore;
        if (isArchive)
        {
            await BackupArchive.WriteAsync([selected, .. others.Except(Omitted)], ReadStore, writeAsync);
            return;
        }

        await foreach (ReadOnlyMemory<byte> chunk in ReadStore(selected))
        {
            await writeAsync(chunk);
        }

        IAsyncEnumerable<ReadOnlyMemory<byte>> ReadStore(string store) =>
            ReadAsync(store, sources.GetValueOrDefault(store, uri), store == selected ? session : null, cancellationToken);
    }

    /// <summary>Finds the nodes that serve each store. The nodes' lists differ while a new store is rolled out.</summary>
    private async Task<Dictionary<string, DoozerUri>> FindStoresAsync(CancellationToken cancellationToken)
    {
        const string Effect = "a store that only such a node serves is not in this backup";
        using var survey = new ClusterSurvey(uri, ClusterSurvey.AnswerTimeout, context.Console.Time);
        try
        {
            await survey.SurveyAsync(cancellationToken);
            if (survey.Unanswered.Count > 0)
            {
                string addresses = string.Join(", ", survey.Unanswered.Select(answer => answer.Address));
                context.Console.WriteWarning($"some nodes did not answer ({ServerError.Printable(addresses)}); {Effect}");
            }
        }
        catch (CommandException exception)
        {
            context.Console.WriteWarning($"some nodes were not asked ({exception.Message}); {Effect}");
        }

        return survey.GetAddressesByStore().ToDictionary(store => store.Key, store => uri with { Addresses = [.. store] });
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        string store, DoozerUri source, Session? connected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using Session? own = connected is null ? Open(source with { Store = store }) : null;
        var copy = new SnapshotReader(connected ?? own!, "/**", context.Options.Revision) { WithVersions = true };
        long shown = context.Console.Time.GetTimestamp();
        long bytes = 0;
        await foreach (ByteString chunk in copy.ReadChunksAsync(cancellationToken))
        {
            yield return chunk.Memory;
            bytes += chunk.Length;
            if (bytes >> 20 > 0 && context.Console.Time.GetElapsedTime(shown) >= ProgressInterval)
            {
                shown = context.Console.Time.GetTimestamp();
                context.Console.WriteError(
                    string.Create(CultureInfo.InvariantCulture, $"{bytes >> 20} of about {copy.Header.SizeBytes >> 20} MiB"));
            }
        }

        copied.Add((store, string.Create(
            CultureInfo.InvariantCulture,
            $"revision {copy.Header.Revision}: {copy.Header.Files} files, {(copy.Header.SizeBytes + 1023) >> 10} KiB")));
    }

    private Session Open(DoozerUri store)
    {
        var session = new Session(store, context.Console, context.Options.Timeout);
        session.ReportOutages();
        return session;
    }
}
