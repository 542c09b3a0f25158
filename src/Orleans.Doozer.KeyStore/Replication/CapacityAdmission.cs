namespace Orleans.Doozer.KeyStore;

/// <summary>Whether the leader's memory and disk can hold a command.</summary>
internal enum CapacityVerdict
{
    Fits,

    /// <summary>It may fit once pending commands are applied or versions are evicted, so its sender retries.</summary>
    Later,

    Full,
}

/// <summary>Decides which commands a leader has memory and disk space for, and makes versions yield to them.</summary>
internal sealed class CapacityAdmission
{
    // The growth of the largest command that waits for an eviction in this store.
    private long _wantedBytes;

    /// <summary>Checks a command against both shares. A file takes more memory than disk, so one estimate serves both.</summary>
    public CapacityVerdict Check(
        StateMachine store, Command command, CapacityShare memory, CapacityShare disk, long pendingBytes, out long growth)
    {
        var verdict = Check(store, command, disk, pendingBytes, out growth);
        if (verdict != CapacityVerdict.Fits)
        {
            return verdict;
        }

        // Each result is an upper bound.
        verdict = Check(store, command, memory with { NeedsDiskSpace = disk.NeedsDiskSpace }, pendingBytes, out var memoryGrowth);
        growth = Math.Min(growth, memoryGrowth);
        return verdict;
    }

    /// <summary>Checks a command. <paramref name="growth"/> must count as pending until the command is applied.</summary>
    public CapacityVerdict Check(StateMachine store, Command command, CapacityShare share, long pendingBytes, out long growth)
    {
        growth = MemoryCost.MaxGrowth(command);
        if (share.NeedsDiskSpace && command.Request is not null && WriteClasses.ChangesData(command.Transaction))
        {
            return CapacityVerdict.Full;
        }

        if (growth <= share.FreeBytes - pendingBytes)
        {
            return CapacityVerdict.Fits;
        }

        growth = MemoryCost.Growth(store, command);
        var room = share.RoomFor(command.Transaction, share.FreeBytes);
        if (growth == 0 || growth <= room - pendingBytes)
        {
            return CapacityVerdict.Fits;
        }

        if (growth <= room)
        {
            // The growth of the pending commands is only an upper bound.
            return CapacityVerdict.Later;
        }

        if (!Enlarges(store.Current, command.Transaction))
        {
            // The command frees as much as it adds, but a pending one may have claimed the same space.
            return pendingBytes == 0 ? CapacityVerdict.Fits : CapacityVerdict.Later;
        }

        return share.NeedsDiskSpace ? CapacityVerdict.Full : CheckEviction(store, share, growth);
    }

    /// <summary>Returns the command that sets or lifts the <see cref="VersionLimit"/>, or null if none is needed.</summary>
    public Command? PlanVersionLimit(StoreView view, CapacityShare memory, CapacityShare disk)
    {
        var wanted = _wantedBytes;
        _wantedBytes = 0;
        if (disk.NeedsDiskSpace)
        {
            return null;
        }

        // If both shares are short, a later tick evicts what the disk still lacks.
        var table = view.Versions.Table;
        var needed = FindLimit(table, memory, wanted);

        // Another program may take the disk's space only briefly, so versions stay unless their eviction lets data grow.
        if (disk.FreeBytes + disk.EvictableBytes > 0)
        {
            needed ??= FindLimit(table, disk, wanted);
        }

        if (needed is { } limit && !view.Stat(ControlPaths.VersionLimit).IsDirectory)
        {
            return new(null, WriteKind.Set, ControlPaths.VersionLimit, limit.Encode(), Revision.Clobber);
        }

        if (table.Rules.Limit is not null && IsAmple(memory) && IsAmple(disk))
        {
            return new(null, WriteKind.Delete, ControlPaths.VersionLimit, default, Revision.Clobber);
        }

        return null;
    }

    // A delayed batch's move may create its queue's directory, of which a provider has only a few.
    private static bool Enlarges(StoreView view, DoozerTransaction transaction) =>
        DelayedBatches.IsMove(transaction) ? NetGrowth.EnlargesSize(view, transaction) : MemoryCost.Enlarges(view, transaction);

    // The margins here and in IsAmple keep a store at its limit from logging a new one after every write.
    private static VersionLimit? FindLimit(VersionTable table, CapacityShare share, long wantedBytes)
    {
        var missing = Math.Max(share.HeadroomBytes, wantedBytes) - share.FreeBytes;
        if (missing <= 0 || table.BytesAbove(share.VersionFloorBytes) == 0)
        {
            return null;
        }

        return new VersionLimit(Math.Max(0, table.Index.Bytes - missing - (share.HeadroomBytes / 2)), share.VersionFloorBytes);
    }

    private static bool IsAmple(CapacityShare share) => share.FreeBytes > 2 * share.HeadroomBytes;

    private CapacityVerdict CheckEviction(StateMachine store, CapacityShare share, long growth)
    {
        if (growth <= share.FreeBytes + store.Current.Versions.Table.BytesAbove(share.VersionFloorBytes))
        {
            _wantedBytes = Math.Max(_wantedBytes, growth);
            return CapacityVerdict.Later;
        }

        // The leaders of other stores do not know of this command, and evict only until the headroom is free.
        var expected = Math.Min(share.HeadroomBytes, share.FreeBytes + share.EvictableBytes);
        return growth <= expected ? CapacityVerdict.Later : CapacityVerdict.Full;
    }
}
