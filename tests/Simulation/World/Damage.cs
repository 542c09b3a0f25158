using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Flips bits in encoded data and checks how the production code responds.</summary>
internal static class Damage
{
    /// <summary>Returns a copy with one bit flipped. Unaffected chunks are shared.</summary>
    public static IReadOnlyList<byte[]> FlipBit(IReadOnlyList<byte[]> chunks, DeterministicRandom random)
    {
        var copy = chunks.ToArray();
        var hit = (int)random.Between(0, copy.Length - 1);
        var chunk = copy[hit].ToArray();
        chunk[random.Between(0, chunk.Length - 1)] ^= (byte)(1 << (int)random.Between(0, 7));
        copy[hit] = chunk;
        return copy;
    }

    /// <summary>Checks that a snapshot with a flipped bit is rejected with the exception that hosts expect.</summary>
    public static void RequireRefused(IReadOnlyList<byte[]> chunks)
    {
        try
        {
            SnapshotCodec.Decode(chunks);
        }
        catch (InvariantViolationException)
        {
            return;
        }

        throw new SimFailure("corruption", "the snapshot decoder accepted a snapshot with a flipped bit");
    }
}
