using System.Globalization;
using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Commits multi-file transactions with true and false conditions, invalid changes and leases that are never renewed.
/// </summary>
internal sealed class Committer
{
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly Guid _id;
    private LeaseId _lease;
    private long _sequence;

    public Committer(World world, DeterministicRandom random)
    {
        (_world, _random, _id, _lease) = (world, random, random.Guid(), NewLease(random));
        world.Queue.After(random.Between(0, 500_000), Next);
    }

    public bool Stopped { get; set; }

    private static LeaseId NewLease(DeterministicRandom random) => new(random.Between(1, long.MaxValue - 1));

    private void Next()
    {
        if (Stopped)
        {
            return;
        }

        _sequence++;
        var compares = new DoozerCompare[_random.Of(0, 1, 1, 2, 3)];
        for (var i = 0; i < compares.Length; i++)
        {
            compares[i] = Compare();
        }

        var transaction = new DoozerTransaction(compares, Writes(_random.Of(0, 1, 2, 2, 3, 5), "t"), Writes(_random.Of(0, 0, 1, 2), "e"));
        _ = new Call(_world, _random, new(new RequestId(_id, _sequence, 0), transaction), 8_000_000, _ =>
            _world.Queue.After(_random.Between(0, 2 * _world.Options.ThinkUs), Next));
    }

    /// <summary>Creates a condition, usually on a file's recent state.</summary>
    private DoozerCompare Compare()
    {
        var path = File();
        var file = _world.Checker.Model.Get(path);
        var isStale = _random.Chance(200);
        var revision = new Revision(isStale ? _random.Between(0, _world.Checker.Model.Revision) : file?.Revision ?? 0);
        return (CompareKind)_random.Between(0, 4) switch
        {
            CompareKind.Value => new(path, CompareKind.Value, Value: Encoding.UTF8.GetBytes(isStale ? "" : file?.Value ?? "")),
            CompareKind.Lease => new(path, CompareKind.Lease, Lease: isStale ? _lease : file?.Lease ?? LeaseId.None),
            var kind => new(path, kind, kind == CompareKind.Exists ? default : revision),
        };
    }

    private DoozerWrite[] Writes(long count, string branch)
    {
        var writes = new DoozerWrite[count];
        for (var i = 0; i < count; i++)
        {
            var value = Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{_id:N}-{_sequence}{branch}{i}"));
            writes[i] = _random.Between(0, 15) switch
            {
                0 => new(WriteKind.Nop, ""),
                1 => new(WriteKind.Append, "/t/queue", value, _lease),
                2 => new(WriteKind.Set, _lease.Path, "1000 nobody"u8.ToArray()),
                3 => new(WriteKind.Delete, _lease.Path),
                4 or 5 => new(WriteKind.Set, Other(), value, _lease),
                6 or 7 or 8 => new(WriteKind.Delete, File()),
                9 or 10 => Addition(),
                _ => new(WriteKind.Set, File(), value),
            };
        }

        _lease = _random.Chance(50) ? NewLease(_random) : _lease;
        return writes;
    }

    private DoozerWrite Addition()
    {
        var path = _random.Chance(700) ? "/counter" : Other();
        var number = _random.Of(1, 1, 7, -3, long.MaxValue, long.MinValue);
        return new(WriteKind.Add, path, Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)));
    }

    private string File() => _random.Chance(500)
        ? Other()
        : string.Create(CultureInfo.InvariantCulture, $"/k/{_random.Between(1, _world.Options.Keys)}");

    /// <summary>Returns a path that no other client writes. Some of these paths conflict with each other.</summary>
    private string Other() => _random.Between(0, 5) switch
    {
        0 => "/t/1/below",
        1 => "/t",
        _ => string.Create(CultureInfo.InvariantCulture, $"/t/{_random.Between(1, 3)}"),
    };
}
