using System.ComponentModel;
using System.Net;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Limits a resource across all connections of one address. Addresses are hashed onto a fixed set of counters, so an attacker
/// with many addresses uses no additional memory.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AddressCounts(int limit)
{
    private readonly int[] _counts = new int[1024];

    /// <summary>Adds to an address's count, or returns false and adds nothing if that would exceed the limit.</summary>
    public bool TryAdd(EndPoint? client, int count) => TryAdd(AddressGroup.Of(client), count);

    /// <summary>Adds to an identity's count, or returns false and adds nothing if that would exceed the limit.</summary>
    public bool TryAdd(object identity, int count)
    {
        ref var sum = ref _counts[IndexOf(identity)];
        if (Interlocked.Add(ref sum, count) <= limit)
        {
            return true;
        }

        Interlocked.Add(ref sum, -count);
        return false;
    }

    /// <summary>Subtracts from an address's count.</summary>
    public void Remove(EndPoint? client, int count) => Remove(AddressGroup.Of(client), count);

    /// <summary>Subtracts from an identity's count.</summary>
    public void Remove(object identity, int count) => Interlocked.Add(ref _counts[IndexOf(identity)], -count);

    private int IndexOf(object identity) => (identity.GetHashCode() & int.MaxValue) % _counts.Length;
}
