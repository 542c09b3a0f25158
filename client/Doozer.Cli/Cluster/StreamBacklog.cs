using Doozer.Cli.Calls;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>The totals of one stream provider. The public properties are fields of <c>doozer status --json</c>.</summary>
internal sealed class StreamBacklog(string store, StreamFiles files, StreamTotals totals)
{
    public string Store => store;

    public string Service => files.Service;

    public string Provider => files.Provider;

    public int Backlog => totals.Queued;

    public long? AgeSeconds => totals.Queued > 0 ? (long)totals.Age.TotalSeconds : null;

    public bool Delayed => totals.IsDelayed;

    public int Failed => totals.Failed;

    public bool Overdue => totals.IsOverdue;

    public bool Blocked => totals.IsBlocked;

    internal void AddTo(StoreWarnings warnings) => warnings.AddProvider(files, totals);

    /// <summary>Reads the providers that the caller may see at a revision that the node has, which needs no quorum.</summary>
    internal static async Task<List<StreamBacklog>> ReadAsync(
        IDoozer doozer, string store, long revision, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var directories = new VisibleDirectories(doozer, Session.At(revision));
        List<StreamBacklog> providers = [];
        foreach (string service in await directories.ListAsync(OrleansFiles.Streams, cancellationToken))
        {
            foreach (string root in await directories.ListAsync(service, cancellationToken))
            {
                var files = StreamFiles.At(root);
                StreamTotals[] queues = await StreamTotals.ReadAsync(directories, files, now, cancellationToken);
                StreamTotals sum = await StreamTotals.SummarizeAsync(directories, files, queues, cancellationToken);
                providers.Add(new(store, files, sum));
            }
        }

        return providers;
    }

    private sealed class VisibleDirectories(IDoozer doozer, DoozerRead read) : StreamDirectories(doozer, read)
    {
        protected override async Task<T?> CompleteAsync<T>(Task<T> reading)
            where T : default
        {
            try
            {
                return await reading;
            }
            catch (ServerErrorException error)
                when (error.IsFinal || error.Code is ServerError.NoEntry or ServerError.NotDirectory or ServerError.UnknownVerb)
            {
                // A token that may only operate the cluster sees no streams.
                return default;
            }
        }
    }
}
