using System.Globalization;
using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Front;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>
/// Does for one store what a node's operator would do by hand: writes the node's own entries under /ctl, looks for a node to copy the
/// state from, and tells now and then how far it is. Whether it votes is the leader's business.
/// </summary>
internal sealed class NodeAgent(StoreHost host, StoreNode node, StoreHostServices services)
    : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan JoinInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan DiskPatience = TimeSpan.FromSeconds(5);
    private static readonly string Version =
        typeof(NodeAgent).Assembly.GetName().Version?.ToString(3) ?? "0";

    // The leader gives a vote within 2 s.
    private static readonly TimeSpan VotePatience = TimeSpan.FromSeconds(10);

    // A host has 30 s for its end.
    private static readonly TimeSpan HeirPatience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan HeirPause = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _stop = new();
    private readonly PlacementMonitor _placement = new(host.Store, services.Options.Placement, services.Time, services.Logger);
    private Task _loop = Task.CompletedTask;
    private long _pulsed = services.Time.GetTimestamp();
    private int _turn;
    private bool _hasProblem;
    private bool _isFull;
    private string _disk = "ok";
    private long _diskSince;

    /// <summary>Whether the first entries of the store are all there.</summary>
    public bool HasFounded => node.Current.Revision.Value >= Genesis().Count;

    private string Address => services.Options.Address;

    /// <summary>Writes the first entries of a store that this node founds. Nobody else can have written before the last of them, so the
    /// revision tells which are there: a founder that crashed between them goes on where it was.</summary>
    public async Task FoundAsync(CancellationToken cancellationToken)
    {
        var genesis = Genesis();
        for (var i = (int)Math.Min(node.Current.Revision.Value, genesis.Count); i < genesis.Count; i++)
        {
            var command = genesis[i];
            await SetAsync(command.Write.Path, command.Write.Value, Revision.Missing, cancellationToken);
        }

        // Before the first client comes: what it writes has a time.
        await WriteFormatAsync(cancellationToken);
    }

    public void Start() => _loop = Task.Run(RunAsync);

    /// <summary>Waits until a node that had no data has its vote, if one is free. Whoever replaces disks, or deploys silos that keep nothing, goes on with the next one as
    /// soon as this one answers, and a second vote that is gone would stop the store for good.</summary>
    public async Task AwaitVoteAsync(CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(VotePatience);
        while (!patience.IsCancellationRequested && LacksVote())
        {
            await Task.Delay(HeirPause, services.Time, patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Whether a node that forgets its vote when it stops has to give it away before: without it no majority would be left, and none would ever come
    /// back.</summary>
    public static bool NeedsHeir(NodeId self, IReadOnlyList<NodeId> voters, IReadOnlyList<NodeId> active) => voters.Contains(self)
        && active.Any(node => !voters.Contains(node)) && !new VotingConfiguration(voters).IsQuorum(voter => voter != self && active.Contains(voter));

    /// <summary>Gives the vote of a store in memory to a node that has none, and returns when that counts. The leader would do so too, but waits until it has known
    /// the other one for a while.</summary>
    public async Task GiveVoteAwayAsync(CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(HeirPatience);
        while (services.Options.InMemory && !patience.IsCancellationRequested && NeedsHeir(host.Self, host.Status.Voters, services.Locator.ActiveNodes()))
        {
            try
            {
                await TryGiveVoteAwayAsync(patience.Token);
            }
            catch (Exception exception)
            {
                // The leader has not heard the other one yet, or there is none. Whatever it is, the node goes on to stop: it has a lead to give up.
                StoreLog.RegistrationFailed(services.Logger, host.Store, exception.Message);
            }

            await Task.Delay(HeirPause, services.Time, patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop;
        _stop.Dispose();
    }

    private bool LacksVote()
    {
        var status = host.Status;
        return host.Machine is null
            || (!status.IsVoter && !ControlFiles.IsStandby(node.Current, host.Self) && status.Voters.Except(services.Locator.ActiveNodes()).Any());
    }

    private IReadOnlyList<Command> Genesis() =>
        ControlFiles.Genesis(services.Options.ClusterName, host.Self, Address, Environment.MachineName, Version);

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(Interval, services.Time);
        try
        {
            if (host.Machine is null)
            {
                await FetchFirstStateAsync();
            }

            do
            {
                await TryStepAsync();
            }
            while (await timer.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The node stops.
        }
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

    /// <summary>A disk that hangs says nothing itself. Of one that is full the journal tells.</summary>
    private void LookAtDisk()
    {
        var problem = services.Journal.IsFull ? null : services.Journal.Problem;
        if (problem is not null && !_hasProblem)
        {
            StoreLog.DiskFails(services.Logger, host.Store, problem);
        }
        else if (problem is null && _hasProblem)
        {
            StoreLog.DiskIsWell(services.Logger, host.Store);
        }

        _hasProblem = problem is not null;
    }

    private void LookAtStore()
    {
        var size = host.Machine?.Current.SizeBytes ?? 0;
        var isFull = size > services.Options.MaxStoreBytes;
        if (isFull && !_isFull)
        {
            StoreLog.Full(services.Logger, host.Store, size, services.Options.MaxStoreBytes);
        }

        _isFull = isFull;
    }

    private async Task TryStepAsync()
    {
        LookAtDisk();
        LookAtStore();
        try
        {
            await StepAsync(_stop.Token);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !_stop.IsCancellationRequested)
        {
            // Whatever went wrong (no leader, a lost race, a full store), the next round looks at the state anew, a tick later.
            StoreLog.RegistrationFailed(services.Logger, host.Store, exception.Message);
        }
    }

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        if (host.Machine is null)
        {
            AskForState();
            return;
        }

        // Without a leader nothing can be written; a follower that is behind would only repeat what was done long ago.
        var status = host.Status;
        if (host.Leader.Node.IsNone || status.IsBehind)
        {
            if (host.Leader.Node.IsNone)
            {
                // Also a voter: the others that it knows may all have been replaced while it was away.
                AskForState();
            }

            return;
        }

        if (host.Leader.Node == host.Self)
        {
            _placement.Check(node.Current);
        }

        await RegisterAsync(status.IsVoter, cancellationToken);
        await PulseAsync(cancellationToken);
    }

    private async Task TryGiveVoteAwayAsync(CancellationToken cancellationToken)
    {
        var view = node.Current;
        var slots = ControlFiles.VoterSlots(view);
        var heir = services.Locator.ActiveNodes().FirstOrDefault(other =>
            slots.All(slot => slot.Voter != other) && ControlFiles.Address(view, other) is not null && !ControlFiles.IsStandby(view, other));
        if (slots.FirstOrDefault(slot => slot.Voter == host.Self) is { Path: not null } own && !heir.IsNone)
        {
            await SetAsync(own.Path, Encoding.UTF8.GetBytes(heir.Value), own.Revision, cancellationToken);
        }
    }

    private void AskForState()
    {
        var others = services.Locator.ActiveNodes().Where(other => other != host.Self).ToList();
        if (others.Count > 0)
        {
            var other = others[_turn++ % others.Count];
            host.Post(new ActionInput((replica, _, effects) => replica.FetchFrom(other, effects)));
        }
    }

    private async Task RegisterAsync(bool isVoter, CancellationToken cancellationToken)
    {
        await WriteFormatAsync(cancellationToken);
        await WriteOwnAsync("addr", Address, cancellationToken);
        await WriteOwnAsync("hostname", Environment.MachineName, cancellationToken);
        await WriteOwnAsync("version", Version, cancellationToken);
        if (services.Options.Zone is { Length: > 0 } zone)
        {
            await WriteOwnAsync("zone", zone, cancellationToken);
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

        await TellDiskAsync(cancellationToken);
        if (isVoter)
        {
            await WriteOwnAsync("writable", "true", cancellationToken);
            await WriteAsync($"/ctl/ns/{services.Options.ClusterName}/{host.Self}", Address, cancellationToken);
        }
        else if (node.Current.Get(ControlFiles.NodeFile(host.Self, "writable")).Revision.IsFile)
        {
            await WriteOwnAsync("writable", "false", cancellationToken);
        }
    }

    /// <summary>Tells the leader, who gives the votes, how the disk is: once it has been so for a while, for each change takes a revision.</summary>
    private async Task TellDiskAsync(CancellationToken cancellationToken)
    {
        var disk = services.Journal.IsFull ? "full" : services.Journal.Problem is null ? "ok" : "failing";
        if (disk != _disk)
        {
            (_disk, _diskSince) = (disk, services.Time.GetTimestamp());
        }

        var isKnown = disk == "ok" && !node.Current.Get(ControlFiles.NodeFile(host.Self, ControlFiles.DiskState)).Revision.IsFile;
        if (!isKnown && services.Time.GetElapsedTime(_diskSince) > DiskPatience)
        {
            await WriteOwnAsync(ControlFiles.DiskState, disk, cancellationToken);
        }
    }

    private Task WriteFormatAsync(CancellationToken cancellationToken) =>
        WriteOwnAsync(StoreFormat.FileName, StoreFormat.Newest.ToString(CultureInfo.InvariantCulture), cancellationToken);

    private Task WriteOwnAsync(string name, string text, CancellationToken cancellationToken) =>
        WriteAsync(ControlFiles.NodeFile(host.Self, name), text, cancellationToken);

    private async Task WriteAsync(string path, string text, CancellationToken cancellationToken)
    {
        var value = Encoding.UTF8.GetBytes(text);
        var held = node.Current.Get(path);
        if (!held.Revision.IsFile || !held.Value.Span.SequenceEqual(value))
        {
            await SetAsync(path, value, held.Revision, cancellationToken);
        }
    }

    private async Task PulseAsync(CancellationToken cancellationToken)
    {
        if (services.Options.Pulse > TimeSpan.Zero && services.Time.GetElapsedTime(_pulsed) >= services.Options.Pulse)
        {
            _pulsed = services.Time.GetTimestamp();
            await WriteOwnAsync(
                "applied", node.Current.Revision.Value.ToString(CultureInfo.InvariantCulture), cancellationToken);
        }
    }

    /// <summary>Sets a file; false when another write came first.</summary>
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
