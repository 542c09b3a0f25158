namespace Orleans.Doozer;

/// <summary>Finds the states that may share a record of the target with another one.</summary>
internal sealed class SharedRecords(ProviderHost target, IEnumerable<StateKey> live)
{
    private readonly Lazy<ILookup<(RowFormat, RecordId), StateKey>> _live = new(() => live
        .SelectMany(key => RowFormat.All.Select(format => (Record: (format, format.Locate(key)), Key: key)))
        .ToLookup(each => each.Record, each => each.Key));

    /// <summary>Returns a live state for which the target returns the same record as for a key, or null.</summary>
    public async Task<StateKey?> FindOwnerAsync(StateKey key, CancellationToken cancellationToken)
    {
        if (target[key.Storage].Doozer is not null)
        {
            return null;
        }

        foreach (var other in RowFormat.All.SelectMany(format => _live.Value[(format, format.Locate(key))]))
        {
            if (await target.ReadsSameRecordAsync(key, other, cancellationToken).ConfigureAwait(false))
            {
                return other;
            }
        }

        return null;
    }
}
