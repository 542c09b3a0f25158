using System.Text.Json;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Presents the observations of <see cref="ClusterHealthMonitor"/> to the web UI and <c>/api/cluster</c>.</summary>
internal sealed class ClusterFeed(ViewerNode viewer, TimeProvider time)
{
    private const int TextMax = 256;
    private readonly CachedQuery<ClusterFrame> _cache = new(TimeSpan.FromMilliseconds(900), time);

    public Task<ClusterFrame> ReadAsync(ServingNode serving) => _cache.GetAsync(serving, () => BuildAsync(serving));

    private async Task<ClusterFrame> BuildAsync(ServingNode serving)
    {
        var seen = await serving.Health.ObserveAsync();
        var view = serving.Store.HasJoined ? serving.Store.Current : null;
        var slots = view is null ? [] : ControlFiles.VoterSlots(view);
        var applied = seen.Replies.Max(reply => reply.Answer?.Applied.Value) ?? 0;
        var own = serving.Store.Status;
        var nodes = seen.Replies.Select(reply =>
        {
            var slot = slots.Where(held => held.Voter == reply.Node).Select(held => held.Path).FirstOrDefault();
            var known = Describe(view, reply.Node, slot) with { Self = reply.Node == serving.Inspector.Self };
            var node = reply.Answer is { } status ? Describe(known, status, applied) : known with { Problem = reply.Problem };
            return AddHealth(node, seen);
        });
        return new(
            "cluster", time.GetUtcNow().ToUnixTimeMilliseconds(), own.ClusterName, own.ClusterId, own.Store, own.Node.Value,
            JsonNames.Of(own.Leader), [.. nodes])
        {
            DisplayName = own.DisplayName ?? own.ClusterName,
            Standing = seen.Summary.StatusName,
            Sentence = seen.Summary.Description,
            NextStep = seen.Summary.Remedy.Length > 0 ? seen.Summary.Remedy : null,
            Summary = seen.State.Summary,
            Remedy = seen.State.Remedy,
            Since = seen.Since,
            Notices = [.. ClusterNotices.Named(seen.State), .. ClusterNotices.OfDataDirectories(seen.State, seen.State.NameOf)],
            Capacity = [.. viewer.State.Stores.Select(store => DescribeCapacity(store, store == serving ? seen.State : null))],
        };
    }

    /// <summary>Prefers the leader's figures. Those of the other stores are local, so that they cost no request.</summary>
    private static CapacityRow DescribeCapacity(ServingNode serving, ClusterState? state)
    {
        var capacity = state?.Capacity ?? serving.Store.Status.Capacity;
        return new(
            serving.Store.Store, capacity.ResourceName, capacity.UsedBytes, capacity.LimitBytes, capacity.Percent,
            capacity.NeedsWarning ? state?.DiskSpaceRemedy ?? capacity.Remedy : null);
    }

    private static ClusterNode AddHealth(ClusterNode node, ClusterObservation seen)
    {
        var health = seen.State.Find(node.Node);
        if (seen.Unreachable.TryGetValue(node.Node, out var absence) && health is not { IsReplaced: true })
        {
            node = node with { AwaySince = absence.Since, AwayLonger = absence.MayBeOlder ? true : null };
        }

        return health is null ? node : node with
        {
            Name = seen.State.NameOf(health),
            ClusterRole = JsonNamingPolicy.CamelCase.ConvertName(health.Role.ToString()),
            State = health.HealthName,
            StateText = NodeProblems.ColumnOf(health),
            NeedsAttention = health.Problem is not null,
            Problem = health switch
            {
                { IsReplaced: true } => NodeProblems.DiskReplaced.Description(AffectedNodes.ByAddress(seen.State, [health])),
                { OtherCluster.Length: > 0 } => health.Reason,
                _ => node.Problem ?? (health.Reason.Length > 0 ? health.Reason : null),
            },
            Notices = ClusterNotices.Of(seen.State, health).ToList() is { Count: > 0 } notices ? notices : null,
        };
    }

    /// <summary>Describes a node from its control files in the store.</summary>
    private static ClusterNode Describe(StoreView? view, NodeId node, string? slot) => new()
    {
        Node = node.Value,
        Self = false,
        Reachable = false,
        Address = Text(view, node, NodeFileNames.Address),
        Hostname = Text(view, node, NodeFileNames.HostName),
        Version = Text(view, node, NodeFileNames.Version),
        Zone = Text(view, node, NodeFileNames.Zone),
        Voter = slot is not null,
        CalSlot = slot?[(slot.LastIndexOf('/') + 1)..],
    };

    private static ClusterNode Describe(ClusterNode known, NodeStatus status, long applied) => known with
    {
        Reachable = true,
        Address = status.Address,
        Web = WebLink.Of(status.WebUrl, status.Address),
        Hostname = status.HostName,
        Version = status.Version,
        Joined = status.HasJoined,
        Voter = status.IsVoter,
        IsBehind = status.IsBehind,
        Leader = JsonNames.Of(status.Leader),
        Ballot = JsonNames.Of(status.Ballot),
        Promised = JsonNames.Of(status.Promised),
        Decided = status.Decided.Value,
        Applied = status.Applied.Value,
        Accepted = status.Accepted.Value,
        Lag = applied - status.Applied.Value,
        Revision = status.Revision.Value,
        OldestRevision = status.OldestRevision.Value,
        Files = status.Files,
        Bytes = status.Bytes,
        UptimeMs = (long)status.Uptime.TotalMilliseconds,
        Journal = status.Journal,
        DataBytes = status.DataBytes,
        FreeBytes = status.FreeBytes,
    };

    private static string? Text(StoreView? view, NodeId node, string name)
    {
        var text = view is null ? null : ControlFiles.Text(view, ControlFiles.NodeFile(node, name));
        return text is { Length: > TextMax } ? text[..TextMax] : text;
    }
}
