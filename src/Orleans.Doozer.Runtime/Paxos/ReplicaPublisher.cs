using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Copies the replica's leader and progress after each step, so that any thread can read them, and reports their changes to
/// waiting readers, watches, the log and the metrics.
/// </summary>
internal sealed class ReplicaPublisher(ReplicaHost host, ReplicaServices services)
{
    private readonly long _created = services.Time.GetTimestamp();

    private readonly LeaderChangeLogger _leaderLog = new(
        host.Store, services.Logger, voter => host.Machine is { } machine ? ControlFiles.Address(machine.Current, voter) : null);

    private volatile LeaderView _leader = new(NodeId.None, Ballot.Zero, new());
    private volatile TaskCompletionSource _applied = NewSignal();
    private VotingConfiguration? _voters;
    private int _earlierRepairs;

    /// <summary>Occurs when slots were applied, or the state was replaced or freed. Handlers must not block.</summary>
    public event Action? StateChanged;

    public LeaderView Leader => _leader;

    public TimeSpan Leaderless =>
        _leader is { Node.IsNone: true } view ? services.Time.GetElapsedTime(view.Since ?? _created) : TimeSpan.Zero;

    public ReplicaStatus Status { get; private set; } = ReplicaStatus.Empty;

    public RepairStatus Repair { get; private set; } = RepairStatus.None;

    public Task NextApplied => _applied.Task;

    /// <summary>Publishes the replica's state. Only a step or the load may call it.</summary>
    public void Publish(Replica replica)
    {
        PublishRepair(replica);
        PublishLeader(replica);
        PublishVoters(replica);
        if (replica.DecidedEarly > Status.Applied && replica.Machine is { } machine)
        {
            host.Forwarded.CompleteFrom(machine);
        }

        if (Status.Applied != replica.Applied || Status.HasJoined != (replica.Machine is not null))
        {
            SignalChange();
            if (host.ProtocolTap.IsOn)
            {
                host.ProtocolTap.Decided(replica.Applied);
            }
        }

        PublishStatus(replica);
    }

    /// <summary>Reports that the state was freed, so that its users release it too. The last status stays published.</summary>
    public void PublishUnloaded()
    {
        _earlierRepairs = Repair.Count;
        StateChanged?.Invoke();
        host.OldValueMover.OnStateChanged();
    }

    /// <summary>Notifies the waiting readers and the directories of a new state.</summary>
    public void SignalChange()
    {
        Interlocked.Exchange(ref _applied, NewSignal()).TrySetResult();
        StateChanged?.Invoke();
        host.OldValueMover.OnStateChanged();
    }

    /// <summary>Completes <see cref="NextApplied"/> so that its waiters notice that the node has stopped.</summary>
    public void WakeWaiters() => _applied.TrySetResult();

    /// <summary>Publishes that no leader is known.</summary>
    public void ForgetLeader() => SetLeader(NodeId.None, _leader.Ballot);

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void PublishRepair(Replica replica)
    {
        var previous = Repair;
        var repairs = _earlierRepairs + replica.Repairs;
        if (previous.Damage == replica.Damage && previous.Count == repairs)
        {
            return;
        }

        Repair = new(replica.Damage, replica.IsRebuilding, repairs);
        if (Repair.Count > previous.Count)
        {
            StoreLogMessages.Repaired(services.Logger, host.Store);
        }

        if (Repair.Damage is { } damage)
        {
            var problem = Repair.Problem ?? $"{damage} is damaged; replacing it with a snapshot from memory";
            StoreLogMessages.Damaged(services.Logger, host.Store, problem);
        }
    }

    private void PublishLeader(Replica replica)
    {
        if (_leader.Node != replica.Leader || _leader.Ballot != replica.Ballot)
        {
            SetLeader(replica.Leader, replica.Ballot);
            services.Metrics.RecordLeaderChange();
            host.ProtocolTap.LeaderChanged(replica.Leader, replica.Ballot);
        }

        var nowMs = (long)services.Time.GetElapsedTime(_created).TotalMilliseconds;
        _leaderLog.Update(replica.Leader, replica.Ballot, replica.Voters, nowMs);
    }

    private void SetLeader(NodeId node, Ballot ballot)
    {
        var previous = _leader;
        _leader = new LeaderView(node, ballot, new CancellationTokenSource()) { Since = services.Time.GetTimestamp() };
        _ = previous.Source.CancelAsync();
    }

    private void PublishVoters(Replica replica)
    {
        if (replica.Voters is not null && !Equals(_voters, replica.Voters))
        {
            _voters = replica.Voters;
            StoreLogMessages.VotersChanged(services.Logger, host.Store, _voters);
            host.ProtocolTap.VotersChanged(_voters, replica.Applied.Next);
        }
    }

    private void PublishStatus(Replica replica)
    {
        var status = Status;
        var hasJoined = replica.Machine is not null;
        var accepted = replica.Acceptor.Log.Highest;
        var promised = replica.Acceptor.Promised;
        var voters = replica.Voters?.Voters ?? [];
        if (status.Decided != replica.Decided || status.Promised != promised || status.Applied != replica.Applied
            || status.Accepted != accepted || status.IsVoter != replica.IsVoter || status.IsBehind != replica.IsBehind
            || status.HasJoined != hasJoined || !ReferenceEquals(status.Voters, voters))
        {
            Status = new(
                hasJoined, replica.Applied, replica.Decided, accepted, promised, voters, replica.IsVoter, replica.IsBehind);
        }
    }
}
