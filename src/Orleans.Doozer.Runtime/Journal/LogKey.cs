using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// The key of a log row: the store's number in the high bits and the slot in the low bits. A single integer serves as SQLite's
/// row id, so the table needs no separate index, and each store appends at the end of its own key range.
/// </summary>
internal static class LogKey
{
    // The schema's entry view repeats this layout. The slots last half a year at 1,000 per millisecond, and 50 years at 10.
    private const int SlotBits = 44;
    private const int StoreLimit = 1 << (63 - SlotBits);

    /// <summary>The last slot that has a key.</summary>
    public static Slot LastSlot => new((1L << SlotBits) - 1);

    /// <summary>Returns the key for a store number and a slot.</summary>
    public static long Of(int store, Slot slot)
    {
        Invariant.Require(
            store is >= 0 and < StoreLimit && slot >= Slot.Zero && slot <= LastSlot,
            "a log row's key has room for its store and slot");
        return ((long)store << SlotBits) | slot.Value;
    }

    /// <summary>Extracts the store number from a key.</summary>
    public static int StoreOf(long key) => (int)(key >> SlotBits);

    /// <summary>Extracts the slot from a key.</summary>
    public static Slot SlotOf(long key) => new(key & LastSlot.Value);
}
