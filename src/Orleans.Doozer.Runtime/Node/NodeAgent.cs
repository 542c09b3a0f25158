using System.Globalization;
using System.Text;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Performs a node's background tasks for one store: writes the node's own files under /ctl, finds a node to copy the state from,
/// and periodically publishes the applied revision. The leader decides whether the node votes.
/// </summary>
internal sealed class NodeAgent(ReplicaHost host, StoreRequests node, ReplicaServices services)
    : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan JoinInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan DiskStateDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan VotePollInterval = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _stop = new();
    private readonly PlacementMonitor _placement = new(host.Store, services.Options.Placement, services.Time, services.Logger);
    private readonly StoreDeparture _departure = new(host, node, services);
    private readonly CapacityLog _capacity = new(host.Store, services.Logger);
    private Task _loop = Task.CompletedTask;
    private volatile bool _isRegistered;
    private long _appliedPublishedAt = services.Time.GetTimestamp();
    private int _nextPeer;
    private bool _hasProblem;
    private bool _hasPublishedProblem;
    private bool _isIdle;
    private string _disk = "ok";
    private long _diskSince;

    /// <summary>Gets or sets the handler for a store that this node has no state of, if it may create one.</summary>
    public MissingStore? Missing { get; set; }

    /// <summary>Gets or sets the store whose standby mark this node copies when it first registers in this one.</summary>
    public OpenStore? InheritsFrom { get; set; }

    private string Address => services.Options.Address;

    public void Start(DiskMonitor disk) => _loop = Task.WhenAll(Task.Run(() => RunAsync(disk)), Task.Run(HandleMissingAsync));

    /// <summary>
    /// Delays the startup of a node without data until it has a vote, if one is available. A rolling update stops the next node
    /// as soon as this one responds. If this node had no vote by then, the store could lose its majority permanently.
    /// </summary>
    public async Task AwaitVoteAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(NodeStages.VoteTimeout);
        while (!timeout.IsCancellationRequested && LacksVote())
        {
            await Task.Delay(VotePollInterval, services.Time, timeout.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits until the store keeps its quorum without this node, if other nodes can ensure that.</summary>
    public async Task DepartAsync(CancellationToken cancellationToken)
    {
        // The loop would clear the mark.
        await DisposeAsync();
        await _departure.RunAsync(cancellationToken);
    }

    /// <summary>Stops the background tasks. The call is idempotent.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop;
    }

    private bool LacksVote()
    {
        var status = host.Status;
        return host.Machine is null
            || !_isRegistered
            || ControlFiles.Address(node.Current, host.Self) is null
            || (!status.IsVoter
                && status.Voters.Except(services.Peers.ActiveNodes())
                    .Any(missing => VoteEligibility.MayTake(node.Current, host.Self, missing)));
    }

    private async Task HandleMissingAsync()
    {
        var handling = Missing?.RunAsync(_stop.Token) ?? Task.CompletedTask;
        await handling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (handling.Exception?.InnerException is { } failure)
        {
            host.Fault(failure);
        }
    }

    private async Task RunAsync(DiskMonitor disk)
    {
        try
        {
            if (host.Machine is null)
            {
                await FetchFirstStateAsync();
            }

            while (true)
            {
                var applied = host.NextApplied;
                var leader = host.Leader;
                var status = host.Status;
                _isIdle = false;
                await TryStepAsync();
                await PauseAsync(leader);
                if (_isIdle && ReferenceEquals(status, host.Status))
                {
                    await WaitForChangeAsync(applied, disk.NextProblem, leader);
                }
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The node is stopping.
        }
    }

    /// <summary>Limits the steps of a busy store. A node that had no leader continues as soon as it has one.</summary>
    private async Task PauseAsync(LeaderView leader)
    {
        var elected = leader.Node.IsNone ? leader.Changed : CancellationToken.None;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, elected);
        await Task.Delay(Interval, services.Time, ended.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        _stop.Token.ThrowIfCancellationRequested();
    }

    private async Task WaitForChangeAsync(Task applied, Task diskProblem, LeaderView leader)
    {
        using var changed = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, leader.Changed);
        await Task.WhenAny(applied, diskProblem, Task.Delay(Timeout.Infinite, changed.Token));
        _stop.Token.ThrowIfCancellationRequested();
    }

    /// <summary>Requests the state and waits at most one interval for it, so that a new node registers without delay.</summary>
    private async Task FetchFirstStateAsync()
    {
        await TryStepAsync();
        var start = services.Time.GetTimestamp();
        while ((host.Machine is null || host.Leader.Node.IsNone || host.Status.IsBehind)
            && services.Time.GetElapsedTime(start) < Interval)
        {
            await Task.Delay(JoinInterval, services.Time, _stop.Token);
        }
    }

    /// <summary>Logs disk problems, which a hung journal thread cannot do. The journal logs a full disk itself.</summary>
    private void CheckDisk()
    {
        var problem = services.Journal.IsFull ? null : services.Journal.Problem;
        if (problem is not null && !_hasProblem)
        {
            StoreLogMessages.DiskFails(services.Logger, host.Store, problem);
        }
        else if (problem is null && _hasProblem)
        {
            StoreLogMessages.DiskRecovered(services.Logger, host.Store);
        }

        _hasProblem = problem is not null;
    }

    private async Task TryStepAsync()
    {
        CheckDisk();
        if (node.Status is { HasJoined: true, IsDiskFull: false } status)
        {
            _capacity.Observe(status.Capacity);
        }

        try
        {
            await StepAsync(_stop.Token);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !_stop.IsCancellationRequested)
        {
            // After any failure (no leader, a lost race, a full store), the next tick starts again from the current state.
            StoreLogMessages.RegistrationFailed(services.Logger, host.Store, exception.Message);
        }
    }

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        if (host.Machine is null)
        {
            RequestState();
            if (Missing is { HasNoRow: true })
            {
                // A silo that does not list the store logs an error for each request.
                await Task.WhenAny(host.NextApplied, Task.Delay(10 * Interval, services.Time, cancellationToken));
            }

            return;
        }

        // Nothing can be written without a leader, and a lagging follower would only repeat writes that are long done.
        var status = host.Status;
        if (host.Leader.Node.IsNone || status.IsBehind)
        {
            if (host.Leader.Node.IsNone)
            {
                // Ask an active silo for the current state. Even a voter must ask: if all the peers that it knows were replaced
                // while it was down, it cannot find the leader through them.
                RequestState();
            }
            else if (services.Journal.Problem is not null && !_hasPublishedProblem)
            {
                // A hung disk keeps this node behind, so it cannot see its own write and must remember it.
                _hasPublishedProblem = await PublishDiskStateAsync(cancellationToken);
            }

            return;
        }

        _hasPublishedProblem = false;
        if (host.Leader.Node == host.Self)
        {
            _placement.Check(node.Current);
        }

        host.MajorityDisk = DiskLimits.OfMajority(node.Current, host.Self, ListUnreachableVoters());
        await RegisterAsync(status.IsVoter, cancellationToken);
        _isRegistered = true;
        await PublishAppliedAsync(cancellationToken);

        // A volume can grow while nothing is written, so a node with a published limit keeps checking.
        var hasDiskLimit = await PublishDiskLimitAsync(cancellationToken);
        hasDiskLimit |= host.MajorityDisk.NeedsDiskSpace;
        _isIdle = services.Options.Pulse == TimeSpan.Zero && _disk == "ok" && !ControlFiles.IsDiskBad(node.Current, host.Self)
            && !hasDiskLimit && (host.Leader.Node != host.Self || _placement.IsDone(node.Current));
    }

    // The links are probed only to silos that are active.
    private string[] ListUnreachableVoters()
    {
        var stopped = ControlFiles.Voters(node.Current).Where(voter => services.Peers.Find(host.Store, voter) is null);
        return [.. stopped.Select(voter => voter.Value), .. services.Links.ListUnreachable()];
    }

    private void RequestState()
    {
        var others = services.Peers.ActiveNodes().Where(other => other != host.Self).ToList();
        if (others.Count > 0)
        {
            var other = others[_nextPeer++ % others.Count];
            host.Post(new ActionInput((replica, nowMs, effects) => replica.FetchFrom(other, nowMs, effects)));
        }
    }

    private async Task RegisterAsync(bool isVoter, CancellationToken cancellationToken)
    {
        await WriteCapabilitiesAsync(cancellationToken);
        await InheritStandbyAsync(cancellationToken);
        await UndoDepartureAsync(cancellationToken);
        await WriteOwnAsync(NodeFileNames.Address, Address, cancellationToken);
        await WriteOwnAsync(NodeFileNames.HostName, Environment.MachineName, cancellationToken);
        await WriteOwnAsync(NodeFileNames.Version, FirstEntries.Version, cancellationToken);
        if (services.Options.Zone is { Length: > 0 } zone)
        {
            await WriteOwnAsync(NodeFileNames.Zone, zone, cancellationToken);
        }

        // This follows the zone and the host, because rebalancing waits for it and must not see an incomplete member.
        var fingerprint = services.Options.Placement?.Fingerprint;
        if (fingerprint is not null
            || node.Current.Get(ControlFiles.NodeFile(host.Self, PlacementFiles.Fingerprint)).Revision.IsFile)
        {
            await WriteOwnAsync(PlacementFiles.Fingerprint, fingerprint ?? "", cancellationToken);
        }

        foreach (var (name, text) in services.Options.NodeFiles)
        {
            await WriteOwnAsync(name, text, cancellationToken);
        }

        await PublishDiskStateAsync(cancellationToken);
        if (isVoter)
        {
            await WriteOwnAsync(NodeFileNames.Writable, "true", cancellationToken);
            await WriteAsync(ControlPaths.AddressOf(services.Options.ClusterName, host.Self.Value), Address, cancellationToken);
        }
        else if (node.Current.Get(ControlFiles.NodeFile(host.Self, NodeFileNames.Writable)).Revision.IsFile)
        {
            await WriteOwnAsync(NodeFileNames.Writable, "false", cancellationToken);
        }
    }

    /// <summary>Publishes the disk's state for the leader, which assigns the votes. The state must have lasted for a while,
    /// because each change uses a revision. Returns whether it has.</summary>
    private async Task<bool> PublishDiskStateAsync(CancellationToken cancellationToken)
    {
        var disk = services.Journal.IsFull ? "full" : services.Journal.Problem is null ? "ok" : "failing";
        if (disk != _disk)
        {
            (_disk, _diskSince) = (disk, services.Time.GetTimestamp());
        }

        var isKnown = disk == "ok" && !node.Current.Get(ControlFiles.NodeFile(host.Self, ControlFiles.DiskState)).Revision.IsFile;
        var hasLasted = services.Time.GetElapsedTime(_diskSince) > DiskStateDelay;
        if (!isKnown && hasLasted)
        {
            await WriteOwnAsync(ControlFiles.DiskState, disk, cancellationToken);
        }

        return hasLasted;
    }

    private async Task<bool> PublishDiskLimitAsync(CancellationToken cancellationToken)
    {
        // This flag is set before the limit falls and cleared after it has risen, so that the leader evicts no versions for it.
        var share = services.DiskShare;
        if (share.NeedsDiskSpace)
        {
            await WriteOwnAsync(DiskLimits.NeedsSpaceFileName, "true", cancellationToken);
        }

        var published = DiskLimits.Read(node.Current, host.Self);
        var limit = DiskLimits.Choose(share, published);
        if (limit != published)
        {
            await WriteOwnAsync(DiskLimits.FileName, limit?.ToString(CultureInfo.InvariantCulture) ?? "", cancellationToken);
        }

        var wasFlagged = DiskLimits.NeedsSpace(node.Current, host.Self);
        if (wasFlagged && !share.NeedsDiskSpace && services.Journal.Space is not { IsFull: true })
        {
            await WriteOwnAsync(DiskLimits.NeedsSpaceFileName, "", cancellationToken);
        }

        return limit is not null || wasFlagged;
    }

    // This precedes the address, without which the node gets no vote. It follows the node's first file, by which a later
    // 'doozer members remove' finds the node in this store.
    private async Task InheritStandbyAsync(CancellationToken cancellationToken)
    {
        if (InheritsFrom is { } source && ControlFiles.Address(node.Current, host.Self) is null
            && await InheritedFacts.IsStandbyAsync(source, cancellationToken))
        {
            await WriteOwnAsync(NodeFileNames.Standby, "true", cancellationToken);
        }

        InheritsFrom = null;
    }

    private async Task UndoDepartureAsync(CancellationToken cancellationToken)
    {
        var removed = $"{ControlPaths.Removed}/{host.Self}";
        if (!node.Current.Get(removed).Value.IsEmpty)
        {
            // The new revision protects the file from a deletion that the leader has already planned.
            var standby = ControlFiles.NodeFile(host.Self, NodeFileNames.Standby);
            await SetAsync(standby, "true"u8.ToArray(), Revision.Clobber, cancellationToken);
            await WriteAsync(removed, "", cancellationToken);
        }

        if (!node.Current.Get(ControlFiles.NodeFile(host.Self, NodeFileNames.Leaving)).Value.IsEmpty)
        {
            await WriteOwnAsync(NodeFileNames.Leaving, "", cancellationToken);
        }
    }

    /// <summary>Writes what the leader must know before the node is a member.</summary>
    private async Task WriteCapabilitiesAsync(CancellationToken cancellationToken)
    {
        await WriteOwnAsync(StoreFormat.FileName, StoreFormat.Newest.ToString(CultureInfo.InvariantCulture), cancellationToken);
        if (services.Options.InMemory)
        {
            await WriteOwnAsync(NodeFileNames.InMemory, "true", cancellationToken);
        }
    }

    private Task WriteOwnAsync(string name, string text, CancellationToken cancellationToken) =>
        WriteAsync(ControlFiles.NodeFile(host.Self, name), text, cancellationToken);

    private async Task WriteAsync(string path, string text, CancellationToken cancellationToken)
    {
        var value = Encoding.UTF8.GetBytes(text);
        var current = node.Current.Get(path);
        if (!current.Revision.IsFile || !current.Value.Span.SequenceEqual(value))
        {
            await SetAsync(path, value, current.Revision, cancellationToken);
        }
    }

    private async Task PublishAppliedAsync(CancellationToken cancellationToken)
    {
        if (services.Options.Pulse > TimeSpan.Zero && services.Time.GetElapsedTime(_appliedPublishedAt) >= services.Options.Pulse)
        {
            _appliedPublishedAt = services.Time.GetTimestamp();
            await WriteOwnAsync(
                NodeFileNames.Applied, node.Current.Revision.Value.ToString(CultureInfo.InvariantCulture), cancellationToken);
        }
    }

    /// <summary>Sets a file, or returns false if another write came first.</summary>
    private async Task<bool> SetAsync(
        string path, ReadOnlyMemory<byte> value, Revision expected, CancellationToken cancellationToken)
    {
        var reply = await node.WriteAsNodeAsync(path, value, expected, cancellationToken);
        return reply.Error switch
        {
            DoozerErrorCode.None => true,
            DoozerErrorCode.RevisionMismatch => false,
            var error => throw DoozerException.From(error, $"{path}: {reply.Detail ?? error.ToString()}"),
        };
    }
}
