namespace Orleans.Doozer.KeyStore;

/// <summary>Whether the leader's memory can hold a command.</summary>
internal enum MemoryVerdict
{
    Fits,

    /// <summary>It may fit once pending commands are applied or versions are evicted, so its sender retries.</summary>
    Later,

    Full,
}

/// <summary>Decides which commands a leader has memory and disk space for, and makes versions yield to them.</summary>
internal sealed class MemoryAdmission
{
    // The growth of the largest command that waits for an eviction in this store.
    private long _wantedBytes;

    /// <summary>Checks a command against both shares. A file takes more memory than disk, so one estimate serves both.</summary>
    public MemoryVerdict Check(
        StateMachine store, Command command, FileMemory memory, FileMemory disk, long pendingBytes, out long growth)
    {
        var verdict = Check(store, command, disk, pendingBytes, out growth);
        if (verdict != MemoryVerdict.Fits)
        {
            return verdict;
        }

        // Each result is an upper bound.
        verdict = Check(store, command, memory, pendingBytes, out var memoryGrowth);
        growth = Math.Min(growth, memoryGrowth);
        return verdict;
    }

    /// <summary>Checks a command. <paramref name="growth"/> must count as pending until the command is applied.</summary>
    public MemoryVerdict Check(StateMachine store, Command command, FileMemory memory, long pendingBytes, out long growth)
    {
        growth = MemoryCost.MaxGrowth(command);
        if (memory.RejectsOverwrites && MemoryCost.IsNewRequest(store, command)
            && Coordination.PriorityOf(command.Transaction) == WritePriority.Data
            && NetGrowth.LogsMoreThanItFrees(store.Current, command.Transaction))
        {
            return MemoryVerdict.Full;
        }

        if (growth <= memory.FreeBytes - pendingBytes)
        {
            return MemoryVerdict.Fits;
        }

        growth = MemoryCost.Growth(store, command);
        var room = memory.RoomFor(command.Transaction, memory.FreeBytes);
        if (growth == 0 || growth <= room - pendingBytes)
        {
            return MemoryVerdict.Fits;
        }

        if (growth <= room)
        {
            // The growth of the pending commands is only an upper bound.
            return MemoryVerdict.Later;
        }

        if (!MemoryCost.Enlarges(store.Current, command.Transaction))
        {
            // The command frees as much as it adds, but a pending one may have claimed the same space.
            return pendingBytes == 0 ? MemoryVerdict.Fits : MemoryVerdict.Later;
        }

        if (growth <= memory.FreeBytes + store.Current.Versions.Table.BytesAbove(memory.VersionFloorBytes))
        {
            _wantedBytes = Math.Max(_wantedBytes, growth);
            return MemoryVerdict.Later;
        }

        // The leaders of other stores do not know of this command, and evict only until the headroom is free.
        var expected = Math.Min(memory.HeadroomBytes, memory.FreeBytes + memory.EvictableBytes);
        return growth <= expected ? MemoryVerdict.Later : MemoryVerdict.Full;
    }

    /// <summary>Returns the command that sets or lifts the <see cref="VersionLimit"/>, or null if none is needed.</summary>
    public Command? PlanVersionLimit(StoreView view, FileMemory memory)
    {
        var table = view.Versions.Table;
        var missing = Math.Max(memory.HeadroomBytes, _wantedBytes) - memory.FreeBytes;
        _wantedBytes = 0;

        // The margins on both sides keep a store at its limit from logging a new one after every write.
        if (missing > 0 && table.BytesAbove(memory.VersionFloorBytes) > 0 && !view.Stat(ControlPaths.VersionLimit).IsDirectory)
        {
            var total = Math.Max(0, table.Index.Bytes - missing - (memory.HeadroomBytes / 2));
            var limit = new VersionLimit(total, memory.VersionFloorBytes);
            return new(null, WriteKind.Set, ControlPaths.VersionLimit, limit.Encode(), Revision.Clobber);
        }

        if (table.Rules.Limit is not null && memory.FreeBytes > 2 * memory.HeadroomBytes)
        {
            return new(null, WriteKind.Delete, ControlPaths.VersionLimit, default, Revision.Clobber);
        }

        return null;
    }
}
