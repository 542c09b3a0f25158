using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;

namespace Doozer.Silo.Boot;

/// <summary>Publishes the voters' addresses in the boot cluster while this node is the store's leader.</summary>
internal sealed partial class NamePublisher(IStoreNodes stores, NameService names, TimeProvider time, ILogger<NamePublisher> logger)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // Other clients may change the boot cluster, so the entries are checked occasionally even if the voters are unchanged.
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(30);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        Dictionary<string, string> published = [];
        var publishedAt = time.GetTimestamp();
        var hasLoggedFailure = false;
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var node = stores.Get("default");
            if (!node.HasJoined || node.Leader != node.Self)
            {
                published = [];
                continue;
            }

            var view = node.Current;
            var voters = FindVoters(view);
            if (voters.Count == 0 || (IsSame(voters, published) && time.GetElapsedTime(publishedAt) < RefreshInterval))
            {
                continue;
            }

            try
            {
                await names.PublishAsync(voters, id => IsOurs(view, id), stoppingToken);
                (published, publishedAt, hasLoggedFailure) = (voters, time.GetTimestamp(), false);
            }
            catch (BootUnavailableException exception)
            {
                if (!hasLoggedFailure)
                {
                    hasLoggedFailure = true;
                    LogFailed(exception.Message);
                }
            }
        }
    }

    private static Dictionary<string, string> FindVoters(StoreView view)
    {
        var voters = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var voter in ControlFiles.Voters(view))
        {
            if (ControlFiles.Address(view, voter) is { } address)
            {
                voters[voter.Value] = address;
            }
        }

        return voters;
    }

    private static bool IsOurs(StoreView view, string id) =>
        NodeId.TryParse(id, out var node) && ControlFiles.Address(view, node) is not null;

    private static bool IsSame(Dictionary<string, string> one, Dictionary<string, string> other) =>
        one.Count == other.Count && one.All(pair => other.TryGetValue(pair.Key, out var address) && address == pair.Value);

    [LoggerMessage(1, LogLevel.Warning, "Could not write this cluster's addresses to the boot cluster; retrying: {Reason}")]
    private partial void LogFailed(string reason);
}
