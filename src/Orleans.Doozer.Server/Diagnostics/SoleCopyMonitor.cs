using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Server;

/// <summary>
/// Reports why a store has its only copy on this node although there are other nodes. Those are not members yet, so the
/// cluster's status would not show them.
/// </summary>
internal sealed partial class SoleCopyMonitor(
    NodeSettings settings, OpenStores stores, [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider time,
    ILogger<SoleCopyMonitor> logger, RegisterNode? register = null) : BackgroundService
{
    private const int MaxCauses = 4;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, string> _causes = new(StringComparer.Ordinal);

    /// <summary>Gets the notices for the node's status.</summary>
    public IEnumerable<string> Notices => stores.All.Where(IsSoleCopy).Select(store => Describe(store.Host.Store));

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        List<OpenStore> previous = [];
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            // Every new cluster has one copy at first, so only a state that lasts for an interval is logged.
            var current = stores.All.Where(IsSoleCopy).ToList();
            foreach (var store in previous.Except(current))
            {
                _causes.TryRemove(store.Host.Store, out _);
            }

            await Task.WhenAll(current.Intersect(previous).Select(ReportAsync)).WaitAsync(stoppingToken);
            previous = current;
        }
    }

    private static List<NodeId> ActivePeers(OpenStore store) =>
        [.. store.Services.Peers.ActiveNodes().Where(node => node != store.Host.Self).Order()];

    private bool IsSoleCopy(OpenStore store) =>
        store.Services.Options.Voters > 1 && store.Host.Status.IsVoter && store.Host.Machine is { } machine
        && ControlFiles.Nodes(machine.Current).Count == 1
        && (register?.Options.Attach.Count > 1 || ActivePeers(store).Count > 0);

    private string Describe(string store) => $"{settings.Name} has the only copy of store '{store}'. "
        + _causes.GetValueOrDefault(store, "No other node has joined yet.");

    private async Task ReportAsync(OpenStore store)
    {
        var name = store.Host.Store;
        var answers = await Task.WhenAll(ActivePeers(store).Take(MaxCauses).Select(peer => AskAsync(store, peer)));
        var causes = string.Join(' ', answers.Length > 0 ? answers : DescribeAbsentPeers());
        if (IsSoleCopy(store) && _causes.GetValueOrDefault(name) != causes)
        {
            _causes[name] = causes;
            LogNotice(Describe(name));
        }
    }

    private static async Task<string> AskAsync(OpenStore store, NodeId node)
    {
        if (store.Services.Peers.Find(store.Host.Store, node) is not { } peer)
        {
            return $"Node {node} has stopped.";
        }

        try
        {
            // A node learns its cluster with its first copy, and until then rejects calls that name one.
            var status = await peer.GetStatusAsync(store.Services.Envelope with { ClusterId = null });
            return (status.Broken ?? status.DiskProblem) is { } problem
                ? $"{status.Address} cannot save a copy: {problem.TrimEnd('.')}."
                : status.CatchUp ?? $"{status.Address} is running, but has not joined; see its log.";
        }
        catch (TimeoutException)
        {
            return $"Node {node} does not answer on its silo port.";
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            return $"Calls to node {node} fail with {exception.GetType().Name}: {exception.Message.TrimEnd('.')}.";
        }
    }

    private IEnumerable<string> DescribeAbsentPeers() => register is null
        ? []
        : register.Options.Attach.Where(address => address != register.Address).Take(MaxCauses)
            .Select(address => DescribeAbsentPeer(register, address));

    private static string DescribeAbsentPeer(RegisterNode register, string address)
    {
        var name = register.Options.NameOf(address);
        if (register.Peers.GetRejectionReason(name) is { } reason)
        {
            return $"{name} rejects this node: {reason}.";
        }

        if (register.Peers.OtherClusterAt(name) is { } cluster)
        {
            return $"{name} has the data of cluster {cluster}; restart it with an empty data directory.";
        }

        return register.Peers.HasMemberAt(address)
            ? $"{name} has found the cluster, but its silo has not joined; see its log, and check the silo ports."
            : $"{name} does not answer; start it and read its log, or remove it from {register.Options.ListSetting}.";
    }

    [LoggerMessage(1, LogLevel.Warning, "{Notice}")]
    private partial void LogNotice(string notice);
}
