namespace Orleans.Doozer;

/// <summary>
/// Lists the states in a grain storage that cannot list itself. Each pass calls the functions again, and the last pass calls them
/// only after all silos have stopped. The count must come from the database and not from the list, so that it reveals a list that
/// is incomplete.
/// </summary>
public sealed class StateKeys
{
    private StateKeys(Func<CancellationToken, Task<long>> count)
    {
        ArgumentNullException.ThrowIfNull(count);
        CountAsync = count;
    }

    private StateKeys(RowFormat format, Func<string, CancellationToken, IAsyncEnumerable<ListedRow>> list)
    {
        RowFormat = format;
        ListRows = list;
    }

    internal Func<CancellationToken, Task<long>>? CountAsync { get; }

    internal RowFormat? RowFormat { get; }

    /// <summary>Gets the function that lists the rows of a service.</summary>
    internal Func<string, CancellationToken, IAsyncEnumerable<ListedRow>>? ListRows { get; }

    internal Func<CancellationToken, IAsyncEnumerable<GrainId>>? ListGrains { get; private init; }

    internal Func<CancellationToken, IAsyncEnumerable<string>>? ListNames { get; private init; }

    internal RecordNames? Format { get; private init; }

    /// <summary>Takes the states from the keys of Orleans' Redis provider, unless it sets <c>GetStorageKey</c>.</summary>
    /// <param name="list">Lists the keys that match <c>SERVICE/state/*</c>. Duplicates and other keys are ignored.</param>
    /// <param name="count">Counts the keys that <paramref name="list"/> is meant to return.</param>
    public static StateKeys FromRedis(
        Func<CancellationToken, IAsyncEnumerable<string>> list, Func<CancellationToken, Task<long>> count)
    {
        ArgumentNullException.ThrowIfNull(list);
        return new(count) { ListNames = list, Format = RecordNames.Redis };
    }

    /// <summary>Takes the states from the blob names of Orleans' Azure Blob provider.</summary>
    /// <param name="list">Lists the names of the container's blobs.</param>
    /// <param name="count">Counts the container's blobs.</param>
    public static StateKeys FromAzureBlobs(
        Func<CancellationToken, IAsyncEnumerable<string>> list, Func<CancellationToken, Task<long>> count)
    {
        ArgumentNullException.ThrowIfNull(list);
        return new(count) { ListNames = list, Format = RecordNames.AzureBlobs };
    }

    /// <summary>Takes the states of the given grains, for other providers and custom keys. The IDs must be exact.</summary>
    /// <param name="list">Lists the grains, including Orleans' <c>pubsubrendezvous</c> grains. A grain needs no state.</param>
    /// <param name="count">Counts the service's records that have a value. Cleared records do not count.</param>
    public static StateKeys FromGrainIds(
        Func<CancellationToken, IAsyncEnumerable<GrainId>> list, Func<CancellationToken, Task<long>> count)
    {
        ArgumentNullException.ThrowIfNull(list);
        return new(count) { ListGrains = list };
    }

    /// <summary>Derives the states from the rows of Orleans' ADO.NET provider, and reports each ambiguous one.</summary>
    /// <param name="list">Lists all rows of the service. The provider decides which of them have a state.</param>
    public static StateKeys FromSqlRows(Func<CancellationToken, IAsyncEnumerable<SqlStateRow>> list)
    {
        ArgumentNullException.ThrowIfNull(list);
        return new(RowFormat.Sql, (_, token) => list(token).Select(row => new ListedRow(SqlFormat.Read(row), !row.IsPayloadNull)));
    }

    /// <summary>Derives the states from the rows of Orleans' Azure Table provider, and reports each ambiguous one.</summary>
    /// <param name="list">Lists all rows that have <c>Data</c> or <c>StringData</c>. Those of other services are ignored.</param>
    public static StateKeys FromAzureTable(Func<CancellationToken, IAsyncEnumerable<(string PartitionKey, string RowKey)>> list)
    {
        ArgumentNullException.ThrowIfNull(list);
        return new(
            RowFormat.AzureTable,
            (service, token) => list(token)
                .Select(row => new ListedRow(AzureTableFormat.Read(service, row.PartitionKey, row.RowKey), HasValue: true)));
    }
}
