using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Writes expiring files, often just as they expire and sometimes without a TTL, and checks that the leader deletes them on time.
/// The <see cref="Model"/> checks that it deletes none early.
/// </summary>
internal sealed class Expirer
{
    public const string Directory = "/x";
    private const int MaxDeletions = 20;
    private const long LateUs = 2_000_000;
    private const long StepUs = 20_000;
    private const long TrialUs = 3 * LateUs;
    private static readonly string[] Paths = [.. Enumerable.Range(1, 6).Select(number => $"{Directory}/{number}")];
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly Guid _id;
    private long _sequence;
    private bool _isWriting;

    public Expirer(World world, DeterministicRandom random)
    {
        (_world, _random, _id) = (world, random, random.Guid());
        world.Queue.After(random.Between(0, 500_000), Next);
    }

    public bool Stopped { get; set; }

    /// <summary>
    /// Checks that, on a healthy network, no file outlives its deadline, whichever leader it was written under. It then deletes
    /// the remaining files, because one that was written while a clock was a day ahead could expire at any later time.
    /// </summary>
    public void Finish()
    {
        AwaitWrite();
        Commit([new(WriteKind.Set, Paths[0], default, Expiry.After(300))], () => { });
        AwaitWrite();

        long overdueUs = 0;
        for (long passedUs = 0; passedUs < TrialUs; passedUs += StepUs)
        {
            _world.Queue.RunUntil(_world.Queue.NowUs + StepUs);
            overdueUs = IsAnyOverdue() ? overdueUs + StepUs : 0;
            SimFailure.Require(overdueUs < LateUs, "late expiry", $"a file has outlived its deadline by {overdueUs} us");
        }

        // The store refuses a request that carries the position of a node which is far behind, so a client sends a new one.
        for (var attempt = 0; attempt < MaxDeletions && _world.Checker.Model.Files.Below(Directory).Any(); attempt++)
        {
            Commit([.. Paths.Select(path => new DoozerWrite(WriteKind.Delete, path))], () => { });
            AwaitWrite();
        }
    }

    private bool IsAnyOverdue()
    {
        if (_world.Nodes.Find(node => node.Replica is { IsLeading: true }) is not { } leader)
        {
            return false;
        }

        // The leader's time is at least that of the slowest clock.
        var storeMs = StampClock.Next(leader.Replica!.Machine!.TimeMs, _world.Nodes.Min(node => node.WallMs));
        return _world.Checker.Model.Files.Below(Directory)
            .Any(file => !file.Value.Lease.IsNone && Expiry.TimeOf(file.Value.Lease) <= storeMs);
    }

    private void AwaitWrite()
    {
        while (_isWriting)
        {
            _world.Queue.RunUntil(_world.Queue.NowUs + StepUs);
        }
    }

    private void Next()
    {
        if (Stopped)
        {
            return;
        }

        var ttlMs = _random.Of(1, 50, 400, 3_000);
        var lease = _random.Chance(200) ? LeaseId.None : Expiry.After(ttlMs);
        var pauseUs = (Math.Min(ttlMs, 400) * 1000) + _random.Between(0, 100_000);
        var path = Paths[_random.Between(0, Paths.Length - 1)];
        Commit([new(WriteKind.Set, path, default, lease)], () => _world.Queue.After(pauseUs, Next));
    }

    private void Commit(DoozerWrite[] writes, Action completed)
    {
        _isWriting = true;
        _sequence++;
        var command = new Command(new RequestId(_id, _sequence, 0), new DoozerTransaction([], writes, []));
        _ = new Call(_world, _random, command, 8_000_000, _ =>
        {
            _isWriting = false;
            completed();
        });
    }
}
