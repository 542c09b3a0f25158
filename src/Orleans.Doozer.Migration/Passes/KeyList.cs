namespace Orleans.Doozer;

/// <summary>A listed record that no state of the list's own storages fits.</summary>
/// <param name="Name">Its name, for people.</param>
/// <param name="Kind">Its entry in <see cref="ProviderCopy.LeftBehind"/>.</param>
/// <param name="Owners">The states of other storages that fit.</param>
/// <param name="Unread">A key that reads the record, if it may be cleared.</param>
internal sealed record StrayRecord(string Name, string Kind, List<StateKey> Owners, StateKey? Unread = null)
{
    public override string ToString() => $"record '{Name}'";
}

/// <summary>The states that one side lists for some of its storages.</summary>
internal sealed class KeyList(ProviderHost side, IGrouping<StateKeys?, string> storages)
{
    /// <summary>How often a rehearsal lists and reads a missing record again. A record that a grain keeps writing and deleting
    /// is listed and then missing in about 25% of the rounds.</summary>
    public const int MaxRechecks = 10;

    public ProviderHost Side => side;

    /// <summary>Gets the caller's functions, or null for Doozer's storages.</summary>
    public StateKeys? Functions => storages.Key;

    public HashSet<string> Storages { get; } = [.. storages];

    /// <summary>Gets the states. A list of grains also yields states that do not exist.</summary>
    public HashSet<StateKey> Keys { get; } = [];

    /// <summary>Gets the files whose names an earlier release of Doozer shortened, with their storages.</summary>
    public HashSet<(string Storage, string Path)> ShortenedFiles { get; } = [];

    /// <summary>Gets or sets the caller's count, which is taken before the list.</summary>
    public long Count { get; set; }

    /// <summary>Gets the rows, if the provider does not store whole IDs.</summary>
    public List<ListedRow> Rows { get; } = [];

    /// <summary>Gets the records that more than one key may read: those of the rows, and of ambiguous blobs.</summary>
    public HashSet<RecordId> Records { get; } = [];

    public List<StrayRecord> Strays { get; } = [];

    /// <summary>Gets or sets whether a record was reported because its state is unknown.</summary>
    public bool HasUnknownNames { get; set; }

    /// <summary>Gets or sets whether the list has undeclared records, even if they are left behind.</summary>
    public bool HasOtherRecords { get; set; }

    public bool ListsGrains => Functions?.ListGrains is not null;

    public bool HasRecords => ListsGrains
        ? Count > 0
        : Keys.Count > 0 || ShortenedFiles.Count > 0 || HasUnknownNames || HasOtherRecords;

    /// <summary>Determines whether a key reads one of the listed records.</summary>
    public bool Reaches(StateKey key) =>
        Keys.Contains(key) || (Records.Count > 0 && Storages.Contains(key.Storage) && Records.Contains(Locate(key)));

    /// <summary>Returns the record that a key reads in a list of rows or of names.</summary>
    public RecordId Locate(StateKey key) => Functions!.RowFormat?.Locate(key) ?? Functions.Format!.Locate(key.Grain, key.Name);

    /// <summary>Lists the rows of a service, without the copy's marker.</summary>
    public async Task<List<ListedRow>> ListRowsAsync(string serviceId, CancellationToken cancellationToken)
    {
        var format = Functions!.RowFormat!;
        var marker = format.Locate(MarkerFormat.Grain, MarkerFormat.Name);
        return await Functions.ListRows!(serviceId, cancellationToken)
            .Where(row => row.Readings is [var first, ..] && format.Locate(first.Grain, first.State) != marker)
            .ToListAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Lists the names again, and returns the keys that still have one.</summary>
    public async Task<List<StateKey>> FindStillNamedAsync(
        List<StateKey> keys, string serviceId, CancellationToken cancellationToken)
    {
        var format = Functions!.Format!;
        var records = await Functions.ListNames!(cancellationToken).SelectMany(name => format.Parse(serviceId, name) ?? [])
            .Select(reading => format.Locate(reading.Grain, reading.State))
            .ToHashSetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        return keys.FindAll(key => records.Contains(Locate(key)));
    }

    public Task<long> CountAsync(CancellationToken cancellationToken) => CopyException.RequireAsync(
        $"count the records of {this}", () => Functions!.CountAsync!(cancellationToken), cancellationToken);

    /// <summary>Determines whether a number of records matches the caller's count, which is taken again.</summary>
    /// <param name="found">The number of records that the list has led to.</param>
    /// <param name="mayChange">Whether silos may have added or removed records between the two counts.</param>
    /// <param name="cancellationToken">Cancels the count.</param>
    /// <returns>The count that differs, or null.</returns>
    public async Task<long?> FindOtherCountAsync(long found, bool mayChange, CancellationToken cancellationToken)
    {
        var after = await CountAsync(cancellationToken).ConfigureAwait(false);
        if (mayChange && found >= Math.Min(Count, after) && found <= Math.Max(Count, after))
        {
            return null;
        }

        if (found != after)
        {
            return after;
        }

        return found == Count ? null : Count;
    }

    public override string ToString() =>
        $"the {side.Role}'s storage {string.Join(" and ", storages.Select(name => $"'{name}'"))}";
}
