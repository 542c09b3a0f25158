namespace Orleans.Doozer;

/// <summary>Finds the states that may share a record of the target with another one.</summary>
internal sealed class SharedRecords(ProviderHost target, IEnumerable<StateKey> live)
{
    private readonly Lazy<ILookup<(int, RecordId), StateKey>> _live = new(() => live
        .SelectMany(key => Locate(key).Select(record => (Record: record, Key: key)))
        .ToLookup(each => each.Record, each => each.Key));

    /// <summary>Returns a live state for which the target returns the same record as for a key, or null.</summary>
    public async Task<StateKey?> FindOwnerAsync(StateKey key, CancellationToken cancellationToken)
    {
        if (target[key.Storage].Doozer is not null)
        {
            return null;
        }

        foreach (var other in Locate(key).SelectMany(record => _live.Value[record]))
        {
            if (await target.ReadsSameRecordAsync(key, other, cancellationToken).ConfigureAwait(false))
            {
                return other;
            }
        }

        return null;
    }

    /// <summary>Returns the record of a key in each format that can merge keys, with the number of that format.</summary>
    private static IEnumerable<(int, RecordId)> Locate(StateKey key) =>
        RowFormat.All.Select(format => format.Locate(key)).Append(RecordNames.AzureBlobs.Locate(key.Grain, key.Name)).Index();
}
