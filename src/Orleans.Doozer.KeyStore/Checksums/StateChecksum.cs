using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The terms of a state's checksum, which is their wrapping sum. A change subtracts the old term and adds the new one, so the sum
/// does not depend on how a replica reached its state.
/// </summary>
/// <remarks>Nodes compare their sums. A version that changes a term must report its sums in new status fields.</remarks>
internal static class StateChecksum
{
    /// <summary>Hashes a file's path, value, revision, lease and stamp. A missing file has the term 0.</summary>
    public static ulong OfFile(string path, StoredFile file) =>
        file.Exists ? Hash(path.AsSpan(), file.Hash) : 0;

    /// <summary>Hashes a remembered request and its result.</summary>
    public static ulong OfRequest(in RequestEntry request)
    {
        var (low, high) = CommandCodec.ToHalves(request.Key.Client);
        var outcome = request.Outcome;
        ReadOnlySpan<long> fields =
        [
            (long)low, (long)high, request.Key.Sequence, request.Slot.Value,
            (long)outcome.Error, outcome.Revision.Value, outcome.TimeMs,
        ];
        return Hash(fields, seed: 0);
    }

    /// <summary>Hashes a versioned change and the file that it replaced.</summary>
    public static uint OfVersion(string path, Revision revision, DoozerEntry? previous)
    {
        var value = previous is null ? 0 : XxHash3.HashToUInt64(previous.Value.Span);
        ReadOnlySpan<long> fields = [revision.Value, previous?.Revision.Value ?? 0];
        return (uint)Hash(path.AsSpan(), Hash(fields, value));
    }

    private static ulong Hash<T>(ReadOnlySpan<T> items, ulong seed)
        where T : struct => XxHash3.HashToUInt64(MemoryMarshal.AsBytes(items), (long)seed);
}
