using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A replica's checksums after the last four multiples of 1, 16, 256 and 4,096 slots. Busy nodes are never asked at the same
/// slot, but two that are up to 12,288 slots apart have one of these in common. Any thread may read them.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RecentChecksums
{
    private const int Levels = 4;
    private const int SlotsPerLevel = 4;
    private const int Factor = 16;

    private readonly Lock _gate = new();
    private readonly long[] _slots = new long[Levels * SlotsPerLevel];
    private readonly ulong[] _sums = new ulong[Levels * SlotsPerLevel];
    private ulong _drift;

    /// <summary>Returns the slots, and the checksum after each. A slot may repeat, and slot 0 marks an unused entry.</summary>
    public (long[] Slots, long[] Sums) Read()
    {
        var sums = new long[_sums.Length];
        lock (_gate)
        {
            for (var i = 0; i < sums.Length; i++)
            {
                sums[i] = (long)(_sums[i] + _drift);
            }

            return ([.. _slots], sums);
        }
    }

    /// <summary>Adopts a recomputed checksum, given its difference from the maintained one.</summary>
    /// <returns>False if that difference was already adopted.</returns>
    public bool Adopt(ulong drift)
    {
        lock (_gate)
        {
            var isNew = drift != _drift;
            _drift = drift;
            return isNew;
        }
    }

    internal void Add(Slot slot, ulong sum)
    {
        lock (_gate)
        {
            long stride = 1;
            for (var level = 0; level < Levels && slot.Value % stride == 0; level++)
            {
                var index = (level * SlotsPerLevel) + (slot.Value / stride % SlotsPerLevel);
                _slots[index] = slot.Value;
                _sums[index] = sum;
                stride *= Factor;
            }
        }
    }
}
