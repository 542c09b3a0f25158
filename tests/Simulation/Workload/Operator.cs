using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Registers nodes and changes voters by writing to /ctl: adds, removes (including the leader) and replaces them, sometimes
/// several at once, and also tries to remove the last one. It never makes a configuration depend on permanently lost nodes.
/// </summary>
internal sealed class Operator
{
    // This exceeds the time for which a leader with a slow or stalled clock may consider a lost node eligible to vote.
    private readonly long _lostPauseUs;
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly Guid _id;
    private readonly NodeAgents _agents;
    private long _sequence;
    private int _pending;
    private long _lostUs = long.MinValue / 2;

    public Operator(World world, DeterministicRandom random)
    {
        (_world, _random, _id) = (world, random, random.Guid());
        _lostPauseUs = 2_000_000 + (2_000 * world.Options.Times.LeaderSilenceMs);
        _agents = new(world, this);
        Tick();
        if (world.Options.VoterChanges)
        {
            world.Queue.After(random.Between(300_000, 1_500_000), Change);
        }
    }

    public bool Stopped { get; set; }

    /// <summary>Gets whether this operator has no voter change in flight.</summary>
    public bool IsIdle => _pending == 0;

    /// <summary>Gets whether <see cref="NodeAgents"/> has nothing left to write.</summary>
    public bool AreNodeFilesCurrent => IsIdle && _agents.AreDone;

    /// <summary>Gets or sets the number of mistaken changes in flight.</summary>
    public int Mistaken { get; set; }

    /// <summary>
    /// Gets whether no voter change is in flight. A leader considers a node alive for a while after its last message, so losing a
    /// node while the other votes are being removed loses the store, and no leader can prevent that.
    /// </summary>
    public bool IsQuiet => IsIdle && Mistaken == 0;

    /// <summary>Gets whether a node was lost too recently for the leader to know, or a lost node is still a voter.</summary>
    public bool HasRecentLoss => _world.Queue.NowUs - _lostUs < _lostPauseUs || Votes().Exists(vote => vote.Voter is { Gone: true });

    /// <summary>
    /// Returns whether current and pending configurations keep a majority without this node. Configurations before the last
    /// decided slot are ignored, because the handover made them unnecessary.
    /// </summary>
    public bool CanLose(SimNode node) =>
        IsQuiet && !MayLeaderChangeVoters() && _world.Checker.ConfigurationsFrom(new(_world.Checker.Applied.Value - 1)).All(configuration =>
            !configuration.Contains(node.Id)
            || (configuration.Voters.Count >= 3 && configuration.Voters.All(voter => !_world.Find(voter)!.Gone)));

    /// <summary>Records the loss of a disk.</summary>
    public void Lost() => _lostUs = _world.Queue.NowUs;

    /// <summary>Returns whether a leader may be planning or proposing a change that names the node that was just lost.</summary>
    private bool MayLeaderChangeVoters() =>
        _world.Options.AutomaticVoters > 0
        && (_world.Queue.NowUs - _lostUs < _lostPauseUs || _world.Checker.LastVoterChange > _world.Checker.Applied
            || _world.Nodes.Any(node => node.Replica is { HasOwnCommands: true }));

    private void Tick()
    {
        foreach (var node in _world.Nodes)
        {
            node.Registered = _world.Checker.Model.Get(ControlFiles.NodeFile(node.Id, "addr")) is not null;
            if (_world.Options.HasGracefulStops)
            {
                _agents.Step(node);
                continue;
            }

            if (node.HasState && IsIdle)
            {
                TellFormat(node);
            }

            if (node.HasState && !node.Registered && IsIdle)
            {
                Write(ControlFiles.NodeFile(node.Id, "addr"), "a", Revision.Clobber, byNode: true);
            }

            // Leaders that assign votes also move them to zones with few voters.
            var zone = ControlFiles.NodeFile(node.Id, "zone");
            if (node.Registered && IsIdle && _world.Options.AutomaticVoters > 0 && _world.Checker.Model.Get(zone) is null)
            {
                Write(zone, $"{node.Index / 2}", Revision.Clobber, byNode: true);
            }

            var recorded = ControlFiles.NodeFile(node.Id, PlacementFiles.Fingerprint);
            if (node is { Registered: true, HasState: true, Placement.Fingerprint: var fingerprint } && IsIdle
                && _world.Checker.Model.Get(recorded)?.Value != fingerprint)
            {
                Write(recorded, fingerprint, new(_world.Checker.Model.Get(recorded)?.Revision ?? 0), byNode: true);
            }
        }

        if (_world.Options.AutomaticVoters == 0)
        {
            ReplaceLost();
        }

        _world.Queue.After(200_000, Tick);
    }

    private void TellFormat(SimNode node)
    {
        var path = ControlFiles.NodeFile(node.Id, StoreFormat.FileName);
        var told = _world.InjectedBug == InjectedBug.UnsupportedFormatAdvertised ? World.Newer : node.Format;
        var file = _world.Checker.Model.Get(path);
        if (StoreFormat.Parse(file?.Value) != told)
        {
            Write(path, $"{told}", new(file?.Revision ?? 0), byNode: true);
        }
    }

    private void ReplaceLost()
    {
        var cal = Votes();
        var lost = cal.FindIndex(vote => vote.Voter is { Gone: true });
        if (IsIdle && lost >= 0)
        {
            var fresh = Candidates(cal);
            Write(cal[lost].Path, fresh.Count > 0 ? _random.Pick(fresh).Id.Value : "", new(cal[lost].Revision));
        }
    }

    private void Change()
    {
        if (Stopped)
        {
            return;
        }

        var cal = Votes();
        if (IsIdle && _world.Queue.NowUs - _lostUs >= _lostPauseUs && cal.TrueForAll(vote => vote.Voter is not { Gone: true }))
        {
            var changes = _random.Chance(250) ? _random.Between(2, 3) : 1;
            for (var i = 0; i < changes; i++)
            {
                ChangeOne(cal);
            }
        }

        _world.Queue.After(_random.Chance(300) ? 20_000 : _random.Between(100_000, 2_000_000), Change);
    }

    private void ChangeOne(List<(string Path, long Revision, SimNode? Voter)> cal)
    {
        var at = (int)_random.Between(0, cal.Count - 1);
        var (path, revision, voter) = cal[at];
        var candidates = Candidates(cal);
        var voters = cal.Count(vote => vote.Voter is not null);
        var fresh = candidates.Count > 0 ? _random.Pick(candidates) : null;
        if (voter is not null && (fresh is null || _random.Chance(500)))
        {
            cal[at] = (path, revision, null);
            Write(path, "", new(revision));
        }
        else if (fresh is not null && (voter is not null || voters < 5))
        {
            cal[at] = (path, revision, fresh);
            Write(path, fresh.Id.Value, new(revision));
        }
    }

    private List<SimNode> Candidates(List<(string Path, long Revision, SimNode? Voter)> cal) =>
        _world.Nodes.FindAll(node => !node.Gone && node.HasState && node.Registered && cal.TrueForAll(vote => vote.Voter != node));

    private List<(string Path, long Revision, SimNode? Voter)> Votes()
    {
        var votes = new List<(string, long, SimNode?)>();
        for (var i = 0; i < 6; i++)
        {
            var file = _world.Checker.Model.Get($"/ctl/cal/{i}");
            votes.Add(($"/ctl/cal/{i}", file?.Revision ?? 0, NodeId.TryParse(file?.Value, out var voter) ? _world.Find(voter) : null));
        }

        return votes;
    }

    /// <summary>Writes a file, and retries until the write is applied.</summary>
    public void Write(string path, string value, Revision expected, bool byNode = false, Action<Revision>? applied = null)
    {
        _pending++;
        _world.Trace.Add("operator", 0, detail: $"{path} = {value}");
        var command = new Command(byNode ? null : new RequestId(_id, ++_sequence, 0), WriteKind.Set, path, Encoding.UTF8.GetBytes(value), expected);
        _ = new Call(_world, _random, command, long.MaxValue / 2, outcome =>
        {
            _pending--;
            applied?.Invoke(outcome!.Value.Revision);
        });
    }
}
