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
/// <param name="context">The command.</param>
/// <param name="uri">The cluster.</param>
/// <param name="needsArchive">Whether to write an archive even if it has only the default store.</param>
internal sealed class BackupWriter(VerbContext context, DoozerUri uri, bool needsArchive)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);
    private readonly List<(string Store, string Size)> copied = [];
    private readonly Dictionary<string, string?> _clusters = [];
    private bool isArchive;

    /// <summary>Gets the stores that the nodes have and the backup lacks.</summary>
    internal IReadOnlyList<string> Omitted { get; private set; } = [];

    /// <summary>Gets the cluster and the stores that were copied.</summary>
    internal BackupContents Contents => BackupContents.Of(_clusters);

    /// <summary>Gets one line for each copied store.</summary>
    internal IEnumerable<string> Summary =>
        copied.Select(store => isArchive ? $"store {ServerError.Printable(store.Store)}, {store.Size}" : store.Size);

    /// <summary>Determines whether the options select one store. A revision does, because each store has its own.</summary>
    internal static bool SelectsOneStore(OptionValues options) =>
        options.Store is not null || options.Revision != DoozerRevision.Current;

    internal async Task WriteAsync(Func<ReadOnlyMemory<byte>, Task> writeAsync, CancellationToken cancellationToken)
    {
        using Session session = Open(uri);
        StatusReport report = await session.TryGetReportAsync(cancellationToken) ?? new();
        string selected = report.Store.Length > 0 ? report.Store : BackupArchive.PlainStore;
        Dictionary<string, DoozerUri> sources = [];
        bool allStores = !SelectsOneStore(context.Options);
        if (allStores)
        {
            sources = await FindStoresAsync(cancellationToken);
        }

        List<string> others = [.. report.Stores.Concat(sources.Keys).Except([selected])];
        Omitted = allStores ? [] : others;

        // A plain backup does not name its store, so a restore would put the files of any other store into the default one.
        List<string> stores = [selected, .. others.Except(Omitted)];
        isArchive = needsArchive || stores is not [BackupArchive.PlainStore];
        if (isArchive)
        {
            try
            {
                await BackupArchive.WriteAsync(stores, ReadStore, writeAsync);
                return;
            }
            catch (CommandException exception) when (exception.IsFinal && copied.Count > 0)
            {
                // An access token belongs to one store.
                throw new CommandException($"cannot copy the store '{ServerError.Printable(stores[copied.Count])}': "
                    + $"{exception.Message}; use the cluster's secret, or select one store with --store");
            }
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
        Session session = connected ?? own!;
        IAsyncEnumerable<ReadOnlyMemory<byte>> chunks = ReadChunksAsync(store, session, cancellationToken);
        await foreach (ReadOnlyMemory<byte> chunk in BackupOrigin.RecordAsync(chunks, GetClusterAsync))
        {
            yield return chunk;
        }

        // The node that answered first may have been waiting to join, so the ID is that of the node that sends the snapshot.
        async Task<string> GetClusterAsync()
        {
            string cluster = (await session.TryGetReportAsync(cancellationToken))?.ClusterId ?? "";
            _clusters.Add(store, cluster);
            return cluster;
        }
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChunksAsync(
        string store, Session session, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var copy = new SnapshotReader(session, "/**", context.Options.Revision) { WithVersions = true, IsCopy = true };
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
