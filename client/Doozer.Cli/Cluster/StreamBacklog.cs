using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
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

    /// <summary>Gets why the provider needs attention, or null.</summary>
    internal string? Problem =>
        totals.Problem is { } problem ? $"provider {files.Root[(OrleansFiles.Streams.Length + 1)..]}: {problem}" : null;

    /// <summary>Reads the providers that the caller may see at a revision that the node has, which needs no quorum.</summary>
    /// <remarks><paramref name="sendAsync"/> sends a request, and returns a server error as a response.</remarks>
    internal static async Task<List<StreamBacklog>> ReadAsync(
        Func<Request, CancellationToken, Task<Response>> sendAsync, string store, long revision, DateTimeOffset now,
        CancellationToken cancellationToken)
    {
        var directories = new Directories(sendAsync, revision);
        List<StreamBacklog> providers = [];
        foreach (string service in await directories.ListAsync(OrleansFiles.Streams, cancellationToken))
        {
            foreach (string root in await directories.ListAsync(service, cancellationToken))
            {
                var files = StreamFiles.At(root);
                StreamTotals[] queues = await StreamTotals.ReadAsync(directories, files, now, cancellationToken);
                providers.Add(new(store, files, StreamTotals.Sum(queues)));
            }
        }

        return providers;
    }

    private sealed class Directories(Func<Request, CancellationToken, Task<Response>> sendAsync, long revision)
        : IStreamDirectories
    {
        public async Task<int> CountAsync(string directory, CancellationToken cancellationToken)
        {
            ReadAnswer stat = await ReadAsync(new() { Kind = ReadKind.Stat, Path = directory }, cancellationToken);
            return stat.Rev == DoozerRevision.Directory ? stat.Len : 0;
        }

        public async Task<DateTimeOffset?> FindFirstTimeAsync(string directory, CancellationToken cancellationToken)
        {
            var call = new ReadCall { Kind = ReadKind.Files, Path = $"{directory}/*", Limit = 1 };
            ReadAnswer page = await ReadAsync(call, cancellationToken);
            return page.Files.Count > 0 ? StoreTime.FromMs(page.Files[0].TimeMs) : null;
        }

        internal async Task<List<string>> ListAsync(string directory, CancellationToken cancellationToken)
        {
            List<string> paths = [];
            var call = new ReadCall { Kind = ReadKind.Names, Path = directory };
            while (true)
            {
                ReadAnswer page = await ReadAsync(call, cancellationToken);
                paths.AddRange(page.Names.Select(name => $"{directory}/{name}"));
                if (!page.More || page.Names.Count == 0)
                {
                    return paths;
                }

                call.After = page.Names[^1];
            }
        }

        private async Task<ReadAnswer> ReadAsync(ReadCall call, CancellationToken cancellationToken)
        {
            call.Consistency = (int)ReadConsistency.At;
            call.Revision = revision;
            var request = new Request { Verb = DoozerVerb.Read, Rev = revision, Value = call.ToByteString() };
            Response response = await sendAsync(request, cancellationToken);

            // A token that may only operate the cluster sees no streams, and a node without READ has none.
            return TcpMessages.ToStatus(response).Error switch
            {
                DoozerErrorCode.None => ReadAnswer.Parser.ParseFrom(response.Value),
                DoozerErrorCode.NoEntry or DoozerErrorCode.NotDirectory or DoozerErrorCode.AccessDenied
                    or DoozerErrorCode.UnknownVerb => new(),
                _ => throw ServerError.From(request, response),
            };
        }
    }
}
