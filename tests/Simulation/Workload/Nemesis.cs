using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Injects the faults that the run's options allow, until it is stopped.</summary>
internal sealed class Nemesis
{
    // A node treats a clock jump below 150 ms as elapsed time, which would shorten a lease by that amount.
    public const long LongestStallUs = 2_000_000;
    private const long ShortestStallUs = 200_000;
    private const long LongestOutageUs = 20_000_000;
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly Operator _operator;
    private readonly BitRot _rot;
    private readonly List<Action<SimNode>> _faults = [];

    public Nemesis(World world, DeterministicRandom random, Operator @operator)
    {
        (_world, _random, _operator) = (world, random, @operator);
        _rot = new BitRot(world, random);
        var options = world.Options;
        Enable(options.Crashes, Crash);
        Enable(options.Freezes, Freeze);
        Enable(options.Partitions, Cut);
        Enable(options.Successions, Depose);
        Enable(options.Clogs, Clog);
        Enable(options.SlowDisks, SlowDisk);
        Enable(options.HungDisks, HangDisk);
        Enable(options.HasLimitedResources, node => LimitLink(node, bytesPerSecond: 0));
        Enable(options.HasLimitedResources, SlowLink);
        Enable(options.FullDisks, node => node.Disk.Full = true);
        Enable(options.ClockStalls, node => node.StallClock(_random.Between(ShortestStallUs, LongestStallUs)));
        Enable(options.Retreats, SuspendEligibility);
        Enable(options.Wipes, Wipe);
        Enable(options.FlippedBits, DamageDisk);
        Enable(options.Upgrades, Upgrade);
        Enable(options.HangUps, world.HangUps.Mistake);
        Enable(options.Reconfigurations, Reconfigure);
        world.Checker.Rebalancing.Offered = _faults.Count > 0 ? DisturbTransfer : null;
        world.Checker.VotersReplaced = options.Wipes ? LoseFormerVoter : null;
        world.Checker.LeaseProposed = options is { Crashes: true, Tenants: > 0 } ? FailSoon : null;
        if (options.HasGracefulStops)
        {
            new GracefulStops(world, random, @operator, this).Schedule();
        }

        if (_faults.Count > 0)
        {
            Next();
        }
    }

    public bool Stopped { get; set; }

    /// <summary>Heals all recoverable faults.</summary>
    public void Heal()
    {
        Stopped = true;
        _world.Network.BeCalm();

        // The durable nodes must suffice.
        if (_world.Options.HasGracefulStops && _random.Chance(500))
        {
            _world.Nodes.FindAll(node => node.IsInMemory).ForEach(node => node.Crash());
        }

        foreach (var node in _world.Nodes.ToList())
        {
            node.Disk.Full = false;
            node.Disk.SlowUs = 0;
            node.Disk.Resume();
            node.MayLead = true;
            if (node.Frozen)
            {
                node.Thaw();
            }

            if (node.HasExtraStore)
            {
                node.Crash();
                node.HasExtraStore = false;
            }

            node.Restart();
        }
    }

    /// <summary>May crash or partition the stopping node, the leader or another node during a handover.</summary>
    public void DisturbHandover(SimNode stopping) => _world.Queue.After(_random.Between(0, 800_000), () =>
    {
        if (!Stopped && _random.Chance(200))
        {
            _random.Pick<Action<SimNode>>([Crash, Cut])(_random.Chance(300) ? stopping : Victim());
        }
    });

    private void Enable(bool enabled, Action<SimNode> fault)
    {
        if (enabled)
        {
            _faults.Add(fault);
        }
    }

    private void Next() => _world.Queue.After(_random.Between(1_000, 2 * _world.Options.FaultGapUs), () =>
    {
        if (!Stopped)
        {
            _random.Pick(_faults)(Victim());
            Next();
        }
    });

    /// <summary>Picks a node, often the leader, whose last proposal then reaches only some nodes.</summary>
    private SimNode Victim() =>
        _random.Chance(400) && _world.Nodes.Find(node => node.Replica is { IsLeading: true }) is { } leader
            ? leader
            : _random.Pick(_world.Nodes);

    private void Crash(SimNode node)
    {
        if (_random.Chance(100))
        {
            // A power failure hits all nodes.
            foreach (var one in _world.Nodes.ToList())
            {
                CrashOne(one);
            }
        }
        else
        {
            CrashOne(node);
        }
    }

    private void CrashOne(SimNode node)
    {
        if (node.IsUp)
        {
            node.Crash();
            if (_world.InjectedBug == InjectedBug.WipedDiskKeepsId && _random.Chance(500))
            {
                node.Disk.Wipe();
            }

            if (_world.InjectedBug == InjectedBug.StaleDiskRestored && _random.Chance(500))
            {
                node.Disk.PutBackOldCopy();
            }
        }

        _world.Queue.After(_random.Chance(500) ? _random.Between(1_000, 50_000) : _random.Between(50_000, 4_000_000), node.Restart);
    }

    /// <summary>Makes a node temporarily ineligible to lead, as a full disk or a shutdown does.</summary>
    private void SuspendEligibility(SimNode node)
    {
        _world.Trace.Add("retreat", node.Index);
        node.MayLead = false;
        _world.Queue.After(_random.Between(5_000, 3_000_000), () => node.MayLead = true);
    }

    /// <summary>Pauses a node for a while.</summary>
    private void Freeze(SimNode node)
    {
        if (node.IsUp && !node.Frozen)
        {
            node.Freeze();
            _world.Trace.Add("freeze", node.Index);
            _world.Queue.After(_random.Between(5_000, 3_000_000), () =>
            {
                if (node.Frozen)
                {
                    _world.Trace.Add("thaw", node.Index);
                    node.Thaw();
                }
            });
        }
    }

    private void Cut(SimNode node)
    {
        _world.Trace.Add("cut", node.Index);
        var oneWay = _random.Between(0, 3);
        foreach (var other in _world.Nodes)
        {
            if (other != node && _random.Chance(800))
            {
                if (oneWay != 1)
                {
                    _world.Network.Cut(node.Index, other.Index);
                }

                if (oneWay != 2)
                {
                    _world.Network.Cut(other.Index, node.Index);
                }
            }
        }

        _world.HangUps.CutOff(node);
        _world.Queue.After(_random.Between(50_000, 4_000_000), _world.Network.Heal);
    }

    /// <summary>
    /// Isolates the leader until it steps down. When it returns, its successor fails, so that proposals known only to the old
    /// leader may resurface.
    /// </summary>
    private void Depose(SimNode node)
    {
        var leader = _world.Nodes.Find(one => one.Replica is { IsLeading: true }) ?? node;
        _world.Trace.Add("depose", leader.Index);
        foreach (var other in _world.Nodes.Where(one => one != leader))
        {
            _world.Network.Cut(leader.Index, other.Index);
            _world.Network.Cut(other.Index, leader.Index);
        }

        _world.HangUps.CutOff(leader);
        _world.Queue.After(_random.Between(1_000_000, 4_000_000), () =>
        {
            _world.Network.Heal();
            if (!Stopped && _world.Nodes.Find(one => one != leader && one.Replica is { IsLeading: true }) is { } successor)
            {
                CrashOne(successor);
            }
        });
    }

    private void Clog(SimNode node)
    {
        _world.Network.Clog(node.Index, _random.Pick(_world.Nodes).Index, _random.Between(20_000, 1_500_000));
        _world.Queue.After(_random.Between(50_000, 3_000_000), _world.Network.Heal);
    }

    private void SlowDisk(SimNode node)
    {
        node.Disk.SlowUs = _random.Between(10_000, 500_000);
        _world.Queue.After(_random.Between(50_000, 3_000_000), () => node.Disk.SlowUs = 0);
    }

    private void HangDisk(SimNode node)
    {
        _world.Trace.Add("hang", node.Index);
        node.Disk.Hang();
        _world.Queue.After(_random.Between(50_000, LongestOutageUs), node.Disk.Resume);
    }

    private void SlowLink(SimNode node) => LimitLink(node, _world.Options.WriteBytesPerSecond * _random.Between(30, 300) / 100);

    /// <summary>Slows down or stops one link, while the third node still reaches both ends.</summary>
    private void LimitLink(SimNode node, long bytesPerSecond)
    {
        var other = _random.Pick(_world.Nodes.FindAll(one => one != node));
        _world.Trace.Add("limit", node.Index, other.Index, bytesPerSecond);
        _world.Network.Links.Limit(node.Index, other.Index, bytesPerSecond);
        _world.Queue.After(_random.Between(50_000, LongestOutageUs), () =>
        {
            if (!Stopped)
            {
                _world.Network.Links.Restore(node.Index, other.Index);
            }
        });
    }

    /// <summary>
    /// Destroys a node's disk and adds a replacement node, but only if a majority remains. Paxos guarantees nothing once a
    /// majority's votes are lost.
    /// </summary>
    private void Wipe(SimNode node)
    {
        if (!CanLoseDisk(node))
        {
            return;
        }

        _world.Trace.Add("wipe", node.Index);
        node.Crash();
        node.Leave();
        _operator.Lost();
        _world.AddSpare();
    }

    /// <summary>Destroys a voter just after its removal, which loses data if the handover was premature.</summary>
    private void LoseFormerVoter(VotingConfiguration former)
    {
        var node = _world.Find(_random.Pick(former.Voters))!;
        if (_random.Chance(600))
        {
            _world.Queue.After(_random.Of(0, 1_000, 5_000, 20_000), () =>
            {
                if (!Stopped && !_world.Checker.LatestConfiguration.Contains(node.Id))
                {
                    Wipe(node);
                }
            });
        }
    }

    /// <summary>Fails the leader soon, so that its latest proposal reaches only some nodes.</summary>
    private void FailSoon(SimNode leader)
    {
        if (!Stopped && _random.Chance(30))
        {
            _world.Queue.After(_random.Between(0, _world.Options.DelayMaxUs), () => CrashOne(leader));
        }
    }

    private void DamageDisk(SimNode node)
    {
        if (CanLoseDisk(node) && node.IsUp && _random.Chance(400))
        {
            DamageAnything(node);
            return;
        }

        // Sometimes all nodes are damaged and restart together, so that they must repair each other without a leader.
        var restarts = _random.Chance(600);
        foreach (var one in _random.Chance(300) ? _world.Nodes.ToList() : [node])
        {
            if (_rot.TryDamage(one) && restarts)
            {
                CrashOne(one);
            }
        }
    }

    /// <summary>Crashes a node and corrupts its disk, possibly so that it cannot restart.</summary>
    private void DamageAnything(SimNode node)
    {
        node.Crash();
        _world.Trace.Add("flip", node.Index);
        node.Disk.DamageAnything();
        node.Restart();
        if (node.Gone)
        {
            _operator.Lost();
            _world.AddSpare();
        }
    }

    /// <summary>Aims one of the run's faults at a party to a leadership transfer.</summary>
    private void DisturbTransfer(SimNode leader, SimNode successor)
    {
        if (!Stopped && _random.Chance(300))
        {
            _world.Queue.After(_random.Between(0, _world.Options.DelayMaxUs), () =>
            {
                if (!Stopped)
                {
                    _random.Pick(_faults)(_random.Chance(300) ? leader : successor);
                }
            });
        }
    }

    /// <summary>Restarts a node with a different store list, or with the common one again.</summary>
    private void Reconfigure(SimNode node)
    {
        _world.Trace.Add("reconfigure", node.Index);
        CrashOne(node);
        node.HasExtraStore = !node.HasExtraStore;
    }

    private void Upgrade(SimNode node)
    {
        _world.Trace.Add("upgrade", node.Index);
        CrashOne(node);
        node.Format = (int)_random.Of(World.Newer, World.Newer, StoreFormat.Newest, StoreFormat.Newest, StoreFormat.LowestWritten);
    }

    private bool CanLoseDisk(SimNode node) =>
        !node.Gone && _rot.IsRepaired && _operator.CanLose(node) && _world.Nodes.Count <= World.MaxNodes
        && _world.Nodes.Count(one => !one.Gone && one.HasState) >= 3;
}
