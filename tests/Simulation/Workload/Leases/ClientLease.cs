using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Keeps a lease alive as the client does (Locks/Lease.cs): it measures from before each request is sent, and considers the lease
/// lost after 80% of the TTL.
/// </summary>
internal sealed class ClientLease
{
    private readonly World _world;
    private readonly ClientProcess _process;
    private readonly DeterministicRandom _random;
    private readonly Revision _granted;
    private readonly long _lengthUs;
    private long _lostAtUs;
    private bool _isOver;

    private ClientLease(World world, ClientProcess process, DeterministicRandom random, LeaseId id, Revision granted, long lengthUs, long sentUs)
    {
        (_world, _process, _random, Id, _granted, _lengthUs) = (world, process, random, id, granted, lengthUs);
        Prolong(sentUs);
        Renew();
    }

    public LeaseId Id { get; }

    /// <summary>Gets whether the client must consider the lease lost, by its own clock.</summary>
    public bool IsLost => _isOver || _process.ClockUs >= _lostAtUs;

    /// <summary>The renewal interval.</summary>
    private long IntervalUs => _lengthUs / 4;

    /// <summary>Gets how long the client may rely on a reply from the store.</summary>
    private long ShareUs => _world.InjectedBug == InjectedBug.LeaseLostWithoutMargin ? _lengthUs : _lengthUs * 8 / 10;

    /// <summary>Acquires a lease. The callback receives null on failure or an unknown outcome.</summary>
    public static void Take(World world, ClientProcess process, DeterministicRandom random, Action<ClientLease?> done)
    {
        var sentUs = process.ClockUs;
        var lengthMs = random.Of(1_000, 1_000, 1_500, 3_000);
        var id = new LeaseId(random.Between(1, long.MaxValue - 1));
        var grant = new DoozerWrite(WriteKind.Set, id.Path, Encoding.UTF8.GetBytes(FormattableString.Invariant($"{lengthMs} client")));
        Commit(world, process, random, new([new(id.Path, CompareKind.At, Revision.Missing)], [grant], []), outcome =>
        {
            var isGranted = outcome is { Error: DoozerErrorCode.None } && process.ClockUs - sentUs < lengthMs * 800;
            var lease = isGranted ? new ClientLease(world, process, random, id, outcome!.Value.Revision, lengthMs * 1000, sentUs) : null;
            if (lease is not null)
            {
                world.Holders.Took(lease);
            }

            done(lease);
        });
    }

    /// <summary>Commits a transaction for a process.</summary>
    public static void Commit(
        World world, ClientProcess process, DeterministicRandom random, DoozerTransaction transaction, Action<CommandOutcome?> done) =>
        _ = new Call(world, random, new Command(new RequestId(random.Guid(), 1, 0), transaction), 8_000_000, process.Here(done));

    /// <summary>Abandons the lease and lets it expire.</summary>
    public void Forget() => _isOver = true;

    /// <summary>Revokes the lease, which deletes its ephemeral files.</summary>
    public void End(Action done)
    {
        if (IsLost)
        {
            done();
            return;
        }

        Forget();
        var end = DoozerTransaction.OfOne(new(WriteKind.Delete, Id.Path), _granted, CompareKind.At);
        Commit(_world, _process, _random, end, _ => done());
    }

    private void Renew() => _process.After(IntervalUs, () =>
    {
        if (_isOver)
        {
            return;
        }

        if (IsLost)
        {
            Forget();
            RevokeLostLease();
            return;
        }

        var sentUs = _process.ClockUs;
        _ = new LeaseCall(_world, _process, _random, Id, IntervalUs, remaining =>
        {
            if (remaining == -1)
            {
                Forget();
            }
            else if (remaining is not null)
            {
                Prolong(_world.InjectedBug == InjectedBug.LeaseCountedFromReply ? _process.ClockUs : sentUs);
            }

            Renew();
        });
    });

    /// <summary>Revokes a lease lost while the store was unreachable, so that others need not wait for it to expire.</summary>
    private void RevokeLostLease()
    {
        var end = DoozerTransaction.OfOne(new(WriteKind.Delete, Id.Path), _granted, CompareKind.At);
        Commit(_world, _process, _random, end, outcome =>
        {
            if (outcome is null or { Error: DoozerErrorCode.OutcomeUnknown })
            {
                _process.After(500_000, RevokeLostLease);
            }
        });
    }

    private void Prolong(long sentUs)
    {
        // A lost lease stays lost.
        if (_lostAtUs == 0 || !IsLost)
        {
            _lostAtUs = sentUs + ShareUs;
        }
    }
}
