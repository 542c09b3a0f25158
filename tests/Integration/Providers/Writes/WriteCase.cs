namespace Orleans.Doozer.Providers.Tests;

/// <summary>What the store has at a state's path before the write.</summary>
public enum StoredBefore
{
    Nothing,
    State,
    Tombstone,
}

/// <summary>How a write depends on the batch whose handler makes it.</summary>
public enum HandledBatch
{
    None,
    Cause,
    Mark,
}

/// <summary>What happens between the preparation of a write and the arrival of its first transaction.</summary>
[Flags]
public enum WriteFaults
{
    None = 0,
    StateChanged = 1,
    StateReencoded = 2,
    TombstoneExpired = 4,
    FirstFenceMoved = 8,
    LastValueTaken = 16,
    EncryptionChanged = 32,
    BatchLeft = 64,
    NoRoomForEvents = 128,
    NameRecordDenied = 256,
}

/// <summary>The parts of one write, and its faults.</summary>
internal sealed record WriteCase(
    StoredBefore Before, bool HasLongName, int Keys, int Batches, HandledBatch Handled, WriteFaults Faults)
{
    public bool IsCommit => Batches > 0 || Handled == HandledBatch.Mark;

    /// <summary>Lists every combination of parts with every set of the faults that can affect them.</summary>
    public static IEnumerable<WriteCase> ListAll() =>
        from before in Enum.GetValues<StoredBefore>()
        from hasLongName in new[] { false, true }
        from keys in new[] { 0, 1, 2 }
        from batches in new[] { 0, 2 }
        from handled in Enum.GetValues<HandledBatch>()
        where batches > 0 || handled != HandledBatch.Cause
        from faults in Enumerable.Range(0, 2 * (int)WriteFaults.NameRecordDenied)
        let each = new WriteCase(before, hasLongName, keys, batches, handled, (WriteFaults)faults)
        where each.IsPossible()
        select each;

    public bool Has(WriteFaults fault) => Faults.HasFlag(fault);

    private bool IsPossible()
    {
        (WriteFaults Fault, bool Applies)[] faults =
        [
            (WriteFaults.StateReencoded, Before == StoredBefore.State),
            (WriteFaults.TombstoneExpired, Before == StoredBefore.Tombstone),
            (WriteFaults.FirstFenceMoved, Keys > 0),
            (WriteFaults.LastValueTaken, Keys > 0),
            (WriteFaults.EncryptionChanged, Batches > 0),
            (WriteFaults.BatchLeft, Handled != HandledBatch.None),
            (WriteFaults.NoRoomForEvents, Batches > 0),
            (WriteFaults.NameRecordDenied, HasLongName),
        ];
        return Array.TrueForAll(faults, each => each.Applies || !Has(each.Fault));
    }
}
