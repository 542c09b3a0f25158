using System.Globalization;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>Acquires a lease, attaches files to it, holds it for a while, and then revokes or abandons it.</summary>
internal sealed class Tenant
{
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly ClientProcess _process;
    private readonly int _number;
    private ClientLease? _lease;

    public Tenant(World world, DeterministicRandom random, int number)
    {
        (_world, _random, _number) = (world, random, number);
        _process = new(world, random.Fork(), Begin);
        _process.Died = () => _lease?.Forget();
    }

    private void Begin()
    {
        if (_world.Network.Calm)
        {
            return;
        }

        ClientLease.Take(_world, _process, _random, lease =>
        {
            _lease = lease;
            if (lease is null)
            {
                _process.After(_random.Between(10_000, 1_000_000), Begin);
                return;
            }

            RenewOnce(lease.Id);
            Bind(lease);
            _process.After(_random.Between(0, _world.Options.HoldUs), () => Leave(lease));
        });
    }

    private void Bind(ClientLease lease)
    {
        var writes = new DoozerWrite[_random.Between(1, 3)];
        for (var i = 0; i < writes.Length; i++)
        {
            var path = string.Create(CultureInfo.InvariantCulture, $"/bound/{_number}/{_random.Between(1, 5)}");
            writes[i] = new(WriteKind.Set, path, Encoding.UTF8.GetBytes("here"), lease.Id);
        }

        ClientLease.Commit(_world, _process, _random, new([], writes, []), _ => { });
    }

    private void Leave(ClientLease lease)
    {
        // Most tenants keep a lease until it is lost, as a client does with the lease of its locks.
        if (_number % 3 != 2 && !lease.IsLost && !_world.Network.Calm)
        {
            _process.After(_random.Between(10_000, 500_000), () => Leave(lease));
        }
        else if (_random.Chance(500))
        {
            lease.End(() =>
            {
                RenewOnce(lease.Id);
                _process.After(_random.Between(0, 1_000_000), Begin);
            });
        }
        else
        {
            lease.Forget();
            RenewAtRandom(lease.Id, (int)_random.Between(0, 6));
            _process.After(_random.Between(0, 3_000_000), Begin);
        }
    }

    /// <summary>Sends one renewal. Right after a grant or revocation, it can reach a leader that has not applied it.</summary>
    private void RenewOnce(LeaseId lease) => _ = new LeaseCall(_world, _process, _random, lease, 250_000, _ => { });

    /// <summary>Renews the lease at random times, often just as it expires.</summary>
    private void RenewAtRandom(LeaseId lease, int times)
    {
        if (times > 0 && !_world.Network.Calm)
        {
            _process.After(_random.Between(300_000, 1_300_000), () =>
            {
                RenewOnce(lease);
                RenewAtRandom(lease, times - 1);
            });
        }
    }
}
