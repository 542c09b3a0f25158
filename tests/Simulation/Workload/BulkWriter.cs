using System.Globalization;
using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Rewrites a set of large files at the rate of <see cref="SimOptions.WriteBytesPerSecond"/>.</summary>
internal sealed class BulkWriter
{
    private const int Files = 30;
    private const int MaxPending = 3;
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly Guid _id;
    private long _sequence;
    private int _pending;

    public BulkWriter(World world, DeterministicRandom random)
    {
        (_world, _random, _id) = (world, random, random.Guid());
        Next();
    }

    public bool Stopped { get; set; }

    /// <summary>Returns the size of the largest batch, which holds one value and some small commands.</summary>
    public static int MaxBatchBytes(SimOptions options) => options.ValueBytes + options.BatchBytes;

    private void Next()
    {
        if (Stopped)
        {
            return;
        }

        var options = _world.Options;
        if (_pending < MaxPending)
        {
            _pending++;
            _sequence++;
            var path = string.Create(CultureInfo.InvariantCulture, $"/bulk/{_sequence % Files}");
            var value = Encoding.UTF8.GetBytes(_sequence.ToString(CultureInfo.InvariantCulture).PadRight(options.ValueBytes));
            var command = new Command(new RequestId(_id, _sequence, 0), WriteKind.Set, path, value, Revision.Clobber);
            _ = new Call(_world, _random, command, 8_000_000, _ => _pending--);
        }

        _world.Queue.After(options.ValueBytes * 1_000_000L / options.WriteBytesPerSecond, Next);
    }
}
