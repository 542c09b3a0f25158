namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Reads as much as is intact from the journal of a stopped node, without changing it.</summary>
internal sealed class StoppedJournal(DataDirectory directory)
{
    public DataDirectory Directory => directory;

    /// <summary>Gets the first damage that was found, or null. After any, a store may lack acknowledged writes.</summary>
    public JournalException? Damage { get; private set; } = directory.Damage;

    /// <summary>Lists the stores of which the node has a copy, even an unreadable one.</summary>
    public List<string> ListStores()
    {
        using var reader = new SalvageReader(directory);
        var stores = reader.ReadRows(database => database.Heads(skipsDamaged: true)).Select(head => head.Store);
        if (directory.Damage is not null)
        {
            stores = stores
                .Concat(reader.ReadRows(database => database.AcceptorRows(skipsDamaged: true)).Select(row => row.Store))
                .Concat(ReadBound().Stores.Keys);
        }

        return [.. stores.Distinct().Order(StringComparer.Ordinal)];
    }

    /// <inheritdoc cref="IJournal.GetRecord"/>
    public byte[]? GetRecord(string name)
    {
        using var reader = new SalvageReader(directory);
        var value = reader.TryRead(database => database.Record(name));
        if (reader.LastDamage is { } damage)
        {
            throw JournalErrors.NoIntactPrefix(directory.Path, damage);
        }

        return value;
    }

    /// <summary>Reads the bound. It is empty if its file is missing, torn, or left from another node's journal.</summary>
    public JournalBound ReadBound()
    {
        if (BoundFile.Read(directory.Path) is { } bound && bound.Node == directory.Node)
        {
            return bound;
        }

        return new(directory.Node);
    }

    /// <summary>Records that this journal had a part of a store, which no journal can supply.</summary>
    public void RecordLoss(string store, string part) => Damage ??= new JournalException(
        $"The journal in '{directory.Path}' is damaged: {part} of store '{store}' cannot be read. Start the node while another "
        + $"one with that data runs, and it repairs itself. If there is none, {JournalErrors.SalvageAdvice}")
    { Cause = JournalFailure.Damage };
}
