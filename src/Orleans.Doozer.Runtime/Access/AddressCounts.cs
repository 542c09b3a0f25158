using System.Net;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Limits a resource across all connections of one address. Addresses are hashed onto a fixed set of counters, so an attacker
/// with many addresses uses no additional memory.
/// </summary>
public sealed class AddressCounts(int most)
{
    private readonly int[] _counts = new int[1024];

    /// <summary>Adds to an address's count, or returns false and adds nothing if that would exceed the limit.</summary>
    public bool TryAdd(EndPoint? client, int count) => TryAdd(AddressGroup.Of(client), count);

    /// <summary>Adds to an identity's count, or returns false and adds nothing if that would exceed the limit.</summary>
    public bool TryAdd(object who, int count)
    {
        ref var sum = ref _counts[IndexOf(who)];
        if (Interlocked.Add(ref sum, count) <= most)
        {
            return true;
        }

        Interlocked.Add(ref sum, -count);
        return false;
    }

    /// <summary>Subtracts from an address's count.</summary>
    public void Remove(EndPoint? client, int count) => Remove(AddressGroup.Of(client), count);

    /// <summary>Subtracts from an identity's count.</summary>
    public void Remove(object who, int count) => Interlocked.Add(ref _counts[IndexOf(who)], -count);

    private int IndexOf(object who) => (who.GetHashCode() & int.MaxValue) % _counts.Length;
}
