using System.Text.Json;
using System.Text.Json.Serialization;

namespace Doozer.Cli.Cluster;

/// <summary>The cluster's state as JSON. Fields may be added but are never renamed. An unknown value is null.</summary>
internal sealed record StatusDocument(
    string? ClusterName,
    string? ClusterId,
    bool Healthy,
    string Summary,
    long? Revision,
    string? Leader,
    bool LeaderReachable,
    IReadOnlyList<string> Voters,
    int VotersReachable,
    int Quorum,
    bool QuorumReachable,
    IReadOnlyList<string> RegisterKeepers,
    IReadOnlyList<SlotDocument> Slots,
    IReadOnlyList<NodeDocument> Nodes,
    int? Leases,
    int? Locks,
    int? LockWaiters,
    IReadOnlyList<string> Notices)
{
    /// <summary>Whether writes would continue if one more voter failed or stopped.</summary>
    public bool? VoterMayFail { get; init; }

    /// <summary>The reason why the cluster cannot tolerate that.</summary>
    public string? VoterMayFailReason { get; init; }

    /// <summary>The zones whose loss would stop writes, even though a single voter may fail.</summary>
    public IReadOnlyList<string> ZonesNeeded { get; init; } = [];

    /// <summary>
    /// The health status, as in the web UI: <c>good</c>, <c>warning</c> (writable, but needs attention) or <c>stopped</c> (not
    /// writable).
    /// </summary>
    public string? Standing { get; init; }

    /// <summary>The health status in one sentence.</summary>
    public string? Sentence { get; init; }

    /// <summary>The recommended action.</summary>
    public string? NextStep { get; init; }

    /// <summary>Every store of the cluster. The other fields describe the nodes of the first, and the health of all.</summary>
    public IReadOnlyList<StoreDocument> Stores { get; init; } = [];

    /// <summary>The stream providers of all stores.</summary>
    public IReadOnlyList<StreamBacklog>? Streams { get; init; }

    /// <summary>The stream providers, jobs and access tokens of all stores that need attention.</summary>
    public IReadOnlyList<StoreWarning>? Warnings { get; init; }

    /// <summary>The reasons why <see cref="Warnings"/> may be incomplete.</summary>
    public IReadOnlyList<string>? Unexamined { get; init; }

    internal static string Of(StoreStates stores, LockCounts? locks = null) => Describe(stores, locks).ToJson();

    internal static string Of(StoreStates stores, LockCounts? locks, List<StoreInspection> inspections)
    {
        StatusDocument document = Describe(stores, locks) with
        {
            Streams = inspections.Exists(store => store.Providers is not null)
                ? [.. inspections.SelectMany(store => store.Providers ?? [])]
                : null,
            Warnings = [.. inspections.SelectMany(store => store.Warnings.Listed)],
            Unexamined = [.. inspections.SelectMany(store => store.Gaps)],
        };
        return document.ToJson();
    }

    /// <summary>Returns the document for a cluster whose state could not be read. It has the same fields as any other.</summary>
    internal static string OfFailure(string error, IReadOnlyList<NodeAnswer> unanswered) =>
        (Describe(StoreStates.Of(ClusterState.From(MemberFiles.None, unanswered, 0)), null) with
        {
            Stores = [],
            Summary = $"UNKNOWN: {error}",
            VoterMayFailReason = error,
            Standing = null,
            Sentence = $"The state of the cluster is unknown: {error}.",
            NextStep = "Check the URI, the credentials, and that the nodes are running.",
        }).ToJson();

    private string ToJson() => JsonSerializer.Serialize(this, StatusJson.Default.StatusDocument) + "\n";

    private static StatusDocument Describe(StoreStates stores, LockCounts? locks)
    {
        ClusterState state = stores.Selected;
        HealthSummary summary = stores.Health;
        VoterReserve reserve = stores.Reserve;
        return new StatusDocument(
            NullIfEmpty(state.Name),
            NullIfEmpty(state.ClusterId),
            stores.TakesWrites,
            stores.Summary,
            state.ClusterId.Length > 0 ? state.Revision : null,
            NullIfEmpty(state.Leader),
            state.LeaderAnswers,
            state.Voters,
            state.VotersReachable,
            state.Quorum,
            state.HasQuorum,
            state.RegisterAcceptors,
            [.. state.Slots.Select(slot => new SlotDocument(slot.Name, NullIfEmpty(slot.Holder)))],
            [.. state.Nodes.Select(node => Of(node, state))],
            locks?.Leases,
            locks?.Locks,
            locks?.Waiting,
            [.. state.Notices, .. stores.OtherNotices])
        {
            VoterMayFail = reserve.MayFail,
            VoterMayFailReason = NullIfEmpty(reserve.Reason),
            ZonesNeeded = reserve.Zones,
            Standing = summary.StatusName,
            Sentence = summary.Description,
            NextStep = NullIfEmpty(summary.Remedy),
            Stores = [.. stores.All.Select(Of)],
        };
    }

    private static StoreDocument Of(StoreState store) => new(
        store.Name,
        store.State is null ? null : !store.IsFailing,
        store.Summary,
        store.State is { ClusterId.Length: > 0 } known ? known.Revision : null,
        NullIfEmpty(store.State?.Leader ?? ""),
        store.Reserve.MayFail,
        NullIfEmpty(store.Reserve.Reason))
    {
        Capacity = CapacityDocument.Of(store.State?.Capacity),
    };

    private static NodeDocument Of(NodeState node, ClusterState state) => new(
        NullIfEmpty(node.Id),
        NullIfEmpty(node.Address),
        NullIfEmpty(node.HostName),
        StatusText.RoleOf(node),
        node.Votes,
        state.Slots.FirstOrDefault(slot => node.Id.Length > 0 && slot.Holder == node.Id)?.Name,
        node.Entry?.IsStandby ?? false,
        node.HealthName,
        node.Reason.Length > 0 ? node.Reason : null,
        NullIfEmpty(node.Version),
        node.Report?.UptimeMs,
        node.Report?.Journal)
    {
        Lag = node.Report is { Joined: true } ? node.Lag : null,
        Revision = node.Report is { Joined: true } at ? at.Revision : null,
        OldestRevision = node.Report is { Joined: true } from ? from.OldestRevision : null,
        AppliedSlot = node.Report?.AppliedSlot,
        AcceptedSlot = node.Report?.AcceptedSlot,
        BallotRound = node.Report?.BallotRound,
        LeaderSeen = NullIfEmpty(node.Report?.Leader ?? ""),
        Files = node.Report?.Files,
        Bytes = node.Report?.Bytes,
        Zone = NullIfEmpty(node.Zone),
        Capacity = CapacityDocument.Of(node.Capacity),
        DataWarning = NullIfEmpty(node.Report?.DataWarning ?? ""),
    };

    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;
}

/// <summary>One store.</summary>
internal sealed record StoreDocument(
    string Name, bool? Healthy, string Summary, long? Revision, string? Leader, bool? VoterMayFail, string? VoterMayFailReason)
{
    /// <summary>How full the store is on its leader.</summary>
    public CapacityDocument? Capacity { get; init; }
}

/// <summary>The use and the limit of the resource that limits a store: <c>size</c>, <c>memory</c> or <c>disk</c>.</summary>
internal sealed record CapacityDocument(string Resource, long UsedBytes, long LimitBytes, long Percent, long ProjectedPercent)
{
    internal static CapacityDocument? Of(StoreCapacity? use) =>
        use is null ? null : new(use.ResourceName, use.UsedBytes, use.LimitBytes, use.Percent, (long)use.ProjectedPercent);
}

/// <summary>A voter slot and the id of its holder.</summary>
internal sealed record SlotDocument(string Slot, string? Node);

/// <summary>One node.</summary>
internal sealed record NodeDocument(
    string? Id,
    string? Address,
    string? Hostname,
    string Role,
    bool Votes,
    string? Slot,
    bool Standby,
    string State,
    string? Reason,
    string? Version,
    long? UptimeMs,
    string? Journal)
{
    /// <summary>The number of revisions by which the node is behind.</summary>
    public long? Lag { get; init; }

    public long? Revision { get; init; }

    public long? OldestRevision { get; init; }

    public long? AppliedSlot { get; init; }

    public long? AcceptedSlot { get; init; }

    public long? BallotRound { get; init; }

    /// <summary>The leader according to this node.</summary>
    public string? LeaderSeen { get; init; }

    public long? Files { get; init; }

    public long? Bytes { get; init; }

    public string? Zone { get; init; }

    /// <summary>How full the selected store is on this node.</summary>
    public CapacityDocument? Capacity { get; init; }

    /// <summary>Why the node's data directory will not outlive its container or a reboot.</summary>
    public string? DataWarning { get; init; }
}

/// <summary>The source-generated serializer, which Native AOT requires.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, NewLine = "\n")]
[JsonSerializable(typeof(StatusDocument))]
internal sealed partial class StatusJson : JsonSerializerContext;
