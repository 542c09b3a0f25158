using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Front;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>How the cluster stands: each node's own word, beside what its files say. What is concluded from that is concluded by <see cref="ClusterState"/>, as for
/// <c>doozer status</c>.</summary>
internal sealed class ClusterFeed(TimeProvider time)
{
    private const int TextMax = 256;
    private static readonly TimeSpan MajorityPatience = TimeSpan.FromMilliseconds(700);

    // As long as the nodes may take for their answers.
    private static readonly TimeSpan RegisterPatience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);
    private static readonly Glob Slots = Glob.Parse(MemberFiles.SlotsGlob);
    private static readonly Glob Entries = Glob.Parse(MemberFiles.NodesGlob);
    private readonly SharedAsk<ClusterFrame> _shared = new(TimeSpan.FromMilliseconds(900), time);
    private readonly Absences _absences = new(time);
    private Task _look = Task.CompletedTask;
    private long? _lookedAt;
    private Slot _decided;

    public Task<ClusterFrame> ReadAsync(ServingNode serving) => _shared.GetAsync(serving, () => AskAsync(serving));

    /// <summary>Looks by itself while something is wrong, so that whoever comes later learns since when, and health checks and metrics learn it at all; called each second.
    /// </summary>
    public async Task MindAsync(ServingNode serving)
    {
        var isStopped = serving.Health is { Status: ClusterHealth.Stopped };
        if (!_look.IsCompleted || (!isStopped && _lookedAt is { } at && time.GetElapsedTime(at) < LookInterval))
        {
            return;
        }

        var look = _look;
        _look = Task.CompletedTask;
        await look;
        var isFirst = _lookedAt is null && serving.Store.HasJoined;
        if (isFirst || isStopped || _absences.Any || serving.Store.Leader.IsNone || HasBadDisk(serving) || serving.Inspector.Nodes.Any(node => !serving.Inspector.IsActive(node)))
        {
            _lookedAt = time.GetTimestamp();
            _look = ReadAsync(serving);
        }
    }

    /// <summary>Whether a node said that its disk is full, or writes wait, as when the disks of most nodes fill up at once.</summary>
    private bool HasBadDisk(ServingNode serving)
    {
        var (status, before) = (serving.Store.Status, _decided);
        _decided = status.Decided;
        return (status.Accepted > status.Decided && status.Decided == before)
            || (serving.Store.HasJoined && serving.Inspector.Nodes.Any(node => ControlFiles.IsDiskBad(serving.Store.Current, node)));
    }

    private async Task<ClusterFrame> AskAsync(ServingNode serving)
    {
        var inspector = serving.Inspector;
        var view = serving.Store.HasJoined ? serving.Store.Current : null;
        var reference = view?.Revision.Value ?? 0;

        // Beside the question to all: whoever looks at night has waited long enough when nodes do not answer.
        var finding = _absences.Any || inspector.Nodes.Any(node => !inspector.IsActive(node)) ? FindReplacedAsync(inspector) : Task.FromResult<IReadOnlyList<string>>([]);
        var answers = await NodeQuestion.AskAllAsync(inspector.Nodes, inspector.AskStatusAsync, time);
        var replaced = answers.All(answer => answer.Answer is not null) ? [] : await finding;
        var state = await JudgeAsync(serving, view, answers, reference, replaced);
        var summary = serving.Health = HealthSummary.Of(state);
        var (away, since) = _absences.Look([.. answers.Where(answer => answer.Answer is null).Select(answer => answer.Node.Value)], summary.StatusName);
        var slots = view is null ? [] : ControlFiles.VoterSlots(view);
        var applied = answers.Max(answer => answer.Answer?.Applied.Value) ?? 0;
        var own = serving.Store.Status;
        var nodes = answers.Select(answer =>
        {
            var slot = slots.Where(held => held.Voter == answer.Node).Select(held => held.Path).FirstOrDefault();
            var known = Describe(view, answer.Node, slot) with { Self = answer.Node == inspector.Self };
            var node = answer.Answer is { } status ? Describe(known, status, applied) : known with { Problem = answer.Problem };
            var judged = state.Find(answer.Node.Value);
            var isAway = away.TryGetValue(answer.Node.Value, out var absence) && judged is not { IsReplaced: true };
            return node with
            {
                Name = judged is null ? null : state.NameOf(judged),
                State = judged?.HealthName,
                Problem = judged is { IsReplaced: true } ? "its disk was replaced by an empty one" : judged is { OtherCluster.Length: > 0 } ? judged.Reason : node.Problem ?? (judged is { Reason.Length: > 0 } ill ? ill.Reason : null),
                AwaySince = isAway ? absence.Since : null,
                AwayLonger = isAway && absence.IsLonger ? true : null,
                Notices = judged is not null && ClusterNotices.Of(state, judged).ToList() is { Count: > 0 } notices ? notices : null,
            };
        });
        return new(
            "cluster", time.GetUtcNow().ToUnixTimeMilliseconds(), own.ClusterName, own.ClusterId, own.Store, own.Node.Value,
            NodeQuestion.NameOf(own.Leader), [.. nodes])
        {
            Standing = summary.StatusName,
            Sentence = summary.Description,
            NextStep = summary.Remedy.Length > 0 ? summary.Remedy : null,
            Summary = state.Summary,
            Remedy = state.Remedy,
            Since = since,
        };
    }

    /// <summary>A node with a new disk cannot be asked before a majority has let it in; without one it never is.</summary>
    private async Task<IReadOnlyList<string>> FindReplacedAsync(IStoreInspector inspector)
    {
        using var patience = new CancellationTokenSource(RegisterPatience, time);
        try
        {
            return await inspector.FindReplacedAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }

    private async Task<ClusterState> JudgeAsync(
        ServingNode serving, StoreView? view, NodeAnswer<NodeStatus>[] answers, long reference, IReadOnlyList<string> replaced)
    {
        var members = view is null ? MemberFiles.None
            : new(view.Revision.Value, MemberFiles.ReadSlots(Read(view, Slots)), MemberFiles.ReadNodes(Read(view, Entries)));
        var told = answers.Select(answer => (answer, Address: answer.Answer?.Address ?? (view is null ? null : ControlFiles.Address(view, answer.Node))))
            .Select(asked => !ServerAddress.TryParse(asked.Address ?? "", out var address) ? null
                : asked.answer.Answer is null && serving.Inspector.FindOtherCluster(asked.answer.Node) is { } other ? NodeAnswer.OfOther(address, other)
                : new NodeAnswer(address, asked.answer.Answer is { } status ? StatusReports.Of(status) : null, asked.answer.Problem ?? "") { IsReplaced = replaced.Contains(asked.Address), IsRefusal = asked.answer.IsRefusal })
            .OfType<NodeAnswer>().ToList();
        var witness = view is null || serving.Store.Leader.IsNone ? null : new LocalProbe(serving, time);
        return await ClusterState.EvaluateAsync(members, told, reference, witness, CancellationToken.None);
    }

    private sealed class LocalProbe(ServingNode serving, TimeProvider time) : INodeProbe
    {
        public async Task<bool> ReachesQuorumAsync(CancellationToken cancellationToken)
        {
            using var timeout = new CancellationTokenSource(MajorityPatience, time);
            try
            {
                await serving.Store.ReadAsync(DoozerRead.Linearizable, timeout.Token);
                return true;
            }
            catch (Exception exception) when (exception is OperationCanceledException or DoozerException)
            {
                return false;
            }
        }
    }

    private static IEnumerable<ControlFile> Read(StoreView view, Glob glob) => view.Walk(glob).Select(file => new ControlFile(file.Path, file.Text, file.Revision.Value));

    /// <summary>What the store's files say of a node.</summary>
    private static ClusterNode Describe(StoreView? view, NodeId node, string? slot) => new()
    {
        Node = node.Value,
        Self = false,
        Reachable = false,
        Role = "unknown",
        Address = Text(view, node, "addr"),
        Hostname = Text(view, node, "hostname"),
        Version = Text(view, node, "version"),
        Zone = Text(view, node, "zone"),
        Voter = slot is not null,
        CalSlot = slot?[(slot.LastIndexOf('/') + 1)..],
    };

    private static ClusterNode Describe(ClusterNode known, NodeStatus status, long applied) => known with
    {
        Reachable = true,
        Role = !status.HasJoined ? "joining" : status.Leader == status.Node ? "leader" : status.IsVoter ? "voter" : "follower",
        Address = status.Address,
        Hostname = status.HostName,
        Version = status.Version,
        Joined = status.HasJoined,
        Voter = status.IsVoter,
        IsBehind = status.IsBehind,
        Leader = NodeQuestion.NameOf(status.Leader),
        Ballot = NodeQuestion.NameOf(status.Ballot),
        Promised = NodeQuestion.NameOf(status.Promised),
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

    private static string? Text(StoreView? view, NodeId node, string name) =>
        view is not null && ControlFiles.Text(view, ControlFiles.NodeFile(node, name)) is { } text
            ? text.Length <= TextMax ? text : text[..TextMax]
            : null;
}
