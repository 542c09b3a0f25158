using System.Text;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Simulation;

/// <summary>Checks the clients' view of their leases against the store.</summary>
internal sealed class LeaseChecker(World world)
{
    private const long LateUs = 2_000_000;
    private readonly Dictionary<LeaseId, ClientLease> _clients = [];    // only ever looked up by key
    private readonly SortedDictionary<long, ActiveLease> _leases = [];
    private (int Node, Consensus.Ballot Ballot)? _leader;
    private long _steadyUs;

    /// <summary>Gets the processes of all clients that hold leases.</summary>
    public List<ClientProcess> Processes { get; } = [];

    /// <summary>Gets whether any lease is still active.</summary>
    public bool IsAnyLeft => _leases.Count > 0;

    /// <summary>Gets or sets whether a trial keeps the leader from deciding anything, including an expiry.</summary>
    public bool AreWritesStalled { get; set; }

    /// <summary>Records that a client acquired a lease.</summary>
    public void Took(ClientLease lease)
    {
        _clients.Add(lease.Id, lease);
        RequireKept(lease.Id);
    }

    /// <summary>Asks a node to renew a lease, and checks its reply.</summary>
    public void Renew(SimNode node, LeaseId lease, Action<int[]?> completed)
    {
        var arrivedUs = world.Queue.NowUs;
        var existed = Exists(lease);
        node.AskLeases(new LeaseRequest([lease], Prolong: true), remaining =>
        {
            if (remaining is [var remainingMs])
            {
                Answered(node, lease, isRenewed: remainingMs >= 0, arrivedUs, existed);
            }

            completed(remaining);
        });
    }

    /// <summary>Returns whether a lease exists after the slots that any node has applied.</summary>
    public bool Exists(LeaseId lease) => _leases.ContainsKey(lease.Value);

    /// <summary>Checks that a leader's reply reflects every slot that any node had applied when the request arrived.</summary>
    private void Answered(SimNode leader, LeaseId lease, bool isRenewed, long arrivedUs, bool existed)
    {
        if (!_leases.TryGetValue(lease.Value, out var given))
        {
            SimFailure.Require(existed || !isRenewed, "lease reply", $"node {leader.Index} renewed the revoked lease {lease}");
        }
        else if (isRenewed)
        {
            given.FromUs = Math.Max(given.FromUs, arrivedUs);
        }
        else
        {
            // A leader that has the lease refuses to renew it once it has proposed its expiry.
            var isKnown = leader.Replica?.Machine?.Current.Get(lease.Path).Revision.IsFile ?? true;
            SimFailure.Require(isKnown || !existed, "lease reply", $"node {leader.Index} did not know the granted lease {lease}");
        }
    }

    /// <summary>Records the changes of a slot applied for the first time. From now on any client may observe them.</summary>
    public void Changed(List<ModelEvent> events, int from)
    {
        var ended = new List<(LeaseId Id, ActiveLease Given, bool IsOwn)>();
        for (var i = from; i < events.Count; i++)
        {
            var change = events[i];
            if (LeaseId.TryParsePath(change.Path, out var id))
            {
                if (_leases.Remove(id.Value, out var given) && change.Kind == WriteKind.Delete)
                {
                    ended.Add((id, given, change.IsOwn));
                }
                else if (change.Kind == WriteKind.Set)
                {
                    _ = LeaseFile.TryReadTime(Encoding.UTF8.GetBytes(change.Value), out var timeMs);
                    _leases.Add(id.Value, new() { TimeMs = timeMs, FromUs = world.Queue.NowUs });
                }
            }
        }

        ended.ForEach(lease => RequireKept(lease.Id));
        foreach (var (id, given, _) in ended.Where(lease => lease.IsOwn))
        {
            var aliveUs = world.Queue.NowUs - given.FromUs;
            SimFailure.Require(
                aliveUs >= (given.TimeMs - 2) * 1_000_000 / world.Options.FastestClockPermille,
                "early expiry", $"lease {id} with a TTL of {given.TimeMs} ms expired {aliveUs} us after its renewal");
        }
    }

    /// <summary>Checks that, on a healthy network, no lease outlives its TTL, which restarts when a leader takes over.</summary>
    public void WatchExpirations()
    {
        var node = world.Nodes.Find(one => one.Replica is { IsLeading: true });
        var leader = node is null ? default((int, Consensus.Ballot)?) : (node.Index, node.Replica!.Ballot);
        if (leader is null || leader != _leader || AreWritesStalled)
        {
            (_leader, _steadyUs) = (leader, world.Queue.NowUs);
        }

        foreach (var (id, given) in _leases)
        {
            var lateUs = world.Queue.NowUs - Math.Max(given.FromUs, _steadyUs) - (given.TimeMs * 1_000_000L / world.Options.SlowestClockPermille);
            SimFailure.Require(
                lateUs < LateUs,
                "late expiry", $"lease {new LeaseId(id)} has outlived its TTL of {given.TimeMs} ms by {lateUs} us");
        }

        world.Queue.After(100_000, WatchExpirations);
    }

    /// <summary>Checks that no lease or ephemeral file remains.</summary>
    public void RequireNothingLeft()
    {
        foreach (var (path, file) in world.Checker.Model.Files.All)
        {
            SimFailure.Require(file.Lease.IsNone, "orphaned file", $"the ephemeral file {path} outlived its lease");
        }
    }

    private void RequireKept(LeaseId id) => SimFailure.Require(
        _leases.ContainsKey(id.Value) || !_clients.TryGetValue(id, out var client) || client.IsLost,
        "late loss detection", $"lease {id} no longer exists, but its client still considers it valid");

    /// <summary>An active lease and the earliest time from which its TTL counts.</summary>
    private sealed class ActiveLease
    {
        public required int TimeMs { get; init; }

        public long FromUs { get; set; }
    }
}
