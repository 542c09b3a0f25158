using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Registers nodes and changes who votes, by writing to /ctl as any operator can: adds, removes (the leader too), replaces,
/// several at once; he tries to remove the last one as well. It never leaves a configuration to nodes that cannot come back.</summary>
internal sealed class Operator
{
    // Longer than a leader with a slow or stalled clock takes for a node that is gone to be one it could give a vote.
    private readonly long _lostPauseUs;
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly Guid _id;
    private long _sequence;
    private int _pending;
    private long _lostUs = long.MinValue / 2;

    public Operator(World world, DeterministicRandom random)
    {
        (_world, _random, _id) = (world, random, random.Guid());
        _lostPauseUs = 2_000_000 + (2_000 * world.Options.Times.LeaderSilenceMs);
        Tick();
        if (world.Options.VoterChanges)
        {
            world.Queue.After(random.Between(300_000, 1_500_000), Change);
        }
    }

    public bool Stopped { get; set; }

    /// <summary>No change of voters of its own is on its way.</summary>
    public bool IsIdle => _pending == 0;

    /// <summary>How many mistaken changes are on their way.</summary>
    public int Mistaken { get; set; }

    /// <summary>Nobody changes the voters. A leader takes a node for alive for some time after its last word: a node that is lost while somebody empties the
    /// votes of the others takes the store along, and no leader can know.</summary>
    public bool IsQuiet => IsIdle && Mistaken == 0;

    /// <summary>Whether a node was lost so lately that a leader may not know, or one still votes.</summary>
    public bool IsMourning => _world.Queue.NowUs - _lostUs < _lostPauseUs || Votes().Exists(vote => vote.Voter is { Gone: true });

    /// <summary>Whether one more lost voter leaves a majority of all voters that are or come into force. Those of slots before the last
    /// decided one do not count: the handover saw to it that they are not needed.</summary>
    public bool CanLose(SimNode node) =>
        IsQuiet && !MayLeaderChangeVoters() && _world.Checker.ConfigurationsFrom(new(_world.Checker.Applied.Value - 1)).All(configuration =>
            !configuration.Contains(node.Id)
            || (configuration.Voters.Count >= 3 && configuration.Voters.All(voter => !_world.Find(voter)!.Gone)));

    /// <summary>A disk was lost.</summary>
    public void Lost() => _lostUs = _world.Queue.NowUs;

    /// <summary>A leader may have on its way, or may still plan, a change that names the node that was just lost.</summary>
    private bool MayLeaderChangeVoters() =>
        _world.Options.AutomaticVoters > 0
        && (_world.Queue.NowUs - _lostUs < _lostPauseUs || _world.Checker.LastVoterChange > _world.Checker.Applied
            || _world.Nodes.Any(node => node.Replica is { HasOwnCommands: true }));

    private void Tick()
    {
        foreach (var node in _world.Nodes)
        {
            node.Registered = _world.Checker.Model.Get(ControlFiles.NodeFile(node.Id, "addr")) is not null;
            if (node.HasState && IsIdle)
            {
                TellFormat(node);
            }

            if (node.HasState && !node.Registered && IsIdle)
            {
                Write(ControlFiles.NodeFile(node.Id, "addr"), "a", Revision.Clobber, byNode: true);
            }

            // Leaders that give votes also move them, to where few are.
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
        var (path, told) = (ControlFiles.NodeFile(node.Id, StoreFormat.FileName), _world.Sabotage == Sabotage.FormatIsMadeUp ? World.Newer : node.Format);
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

    private void Write(string path, string value, Revision expected, bool byNode = false)
    {
        _pending++;
        _world.Trace.Add("operator", 0, detail: $"{path} = {value}");
        var command = new Command(byNode ? null : new RequestId(_id, ++_sequence, 0), WriteKind.Set, path, Encoding.UTF8.GetBytes(value), expected);
        _ = new Call(_world, _random, command, long.MaxValue / 2, _ => _pending--);
    }
}
