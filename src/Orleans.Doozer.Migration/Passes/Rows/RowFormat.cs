namespace Orleans.Doozer;

/// <summary>The part of a state's identity that a provider stores. States with equal values share one record.</summary>
internal readonly record struct RecordId(string Key, string State);

/// <summary>Arguments with which a provider reads a record. The grain need not be the one that wrote it.</summary>
internal readonly record struct Reading(GrainId Grain, string State);

/// <summary>The possible readings of a row, and whether the listing has seen a value in it.</summary>
internal readonly record struct ListedRow(Reading[] Readings, bool HasValue);

/// <summary>Describes how a provider that does not store the whole grain ID maps states to its rows.</summary>
internal abstract class RowFormat
{
    public static RowFormat Sql { get; } = new SqlFormat();

    public static RowFormat AzureTable { get; } = new AzureTableFormat();

    public static IReadOnlyList<RowFormat> All { get; } = [Sql, AzureTable];

    public abstract RecordId Locate(GrainId grain, string state);

    public RecordId Locate(StateKey key) => Locate(key.Grain, key.Name);

    /// <summary>Returns another spelling of a grain's key that its class accepts and that has the same record, or null.</summary>
    public abstract GrainId? Respell(GrainId grain, DeclaredStates declared);

    /// <summary>Returns the code of the common answers that fit some keys, each of which has several spellings.</summary>
    public abstract string SuggestSpelling(GrainType type, IEnumerable<string> keys);

    /// <summary>Returns the declared states that may have written a record, with one spelling of each key.</summary>
    public List<StateKey> FindCandidates(Reading row, StoredType? stored, DeclaredStates declared)
    {
        var record = Locate(row.Grain, row.State);
        var candidates =
            from grain in FindGrains(row, stored, declared)
            where declared.AcceptsKey(grain)
            from state in declared.DescribeStates(grain)
            where Locate(grain, state.Name) == record || IsOpenLog(grain, state)
            where stored?.Fits(state) ?? !declared.IsForeignVersionStore(grain)
            select new StateKey(state.Storage, grain, state.Name);
        return [.. candidates.Distinct()];

        // The name of an event log ends with the generic arguments of its class.
        bool IsOpenLog(GrainId grain, DeclaredState state) =>
            DeclaredStates.LacksArguments(grain.Type) && state.Name == DeclaredStates.WithoutArguments(row.State);
    }

    protected abstract IEnumerable<GrainId> FindGrains(Reading row, StoredType? stored, DeclaredStates declared);
}
