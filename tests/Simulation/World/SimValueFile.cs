using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>A scratch file in memory, whose writes and reads fail at random while the run has faults.</summary>
internal sealed class SimValueFile(World world, DeterministicRandom random, Func<bool> mayBeClosed) : IValueFile
{
    private const long FailurePermille = 20;
    private readonly List<byte[]> _records = [];
    private bool _isClosed;

    public long Length { get; private set; }

    public int[] Append(IReadOnlyList<byte[]> records)
    {
        if (Fails())
        {
            throw new IOException("the disk is full");
        }

        var first = _records.Count;
        _records.AddRange(records);
        Length += records.Sum(record => record.Length);
        return [.. Enumerable.Range(first, records.Count)];
    }

    public byte[]? TryRead(int position, int length)
    {
        SimFailure.Require(
            !_isClosed || mayBeClosed(), "old values", $"record {position} was needed after its file had been closed");
        return _isClosed || Fails() ? null : _records[position];
    }

    public void Dispose() => _isClosed = true;

    private bool Fails() => !world.Network.Calm && random.Chance(FailurePermille);
}
