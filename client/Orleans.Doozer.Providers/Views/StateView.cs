namespace Orleans.Doozer;

/// <summary>
/// Queries the stored states of one grain class, of which it keeps a row each in this silo's memory. Register it with
/// <c>AddStateView</c>, and inject it into a grain or an endpoint.
/// </summary>
/// <remarks>
/// Each answer has the rows of one revision, which includes every write that was acknowledged before the call. The order of the
/// rows depends only on their grains' IDs. A query activates no grain.
/// </remarks>
/// <typeparam name="TRow">An immutable row. All queries share its instances.</typeparam>
public sealed class StateView<TRow>
    where TRow : class
{
    private readonly ViewFollower _follower;
    private readonly bool _hasKey;

    internal StateView(ViewFollower follower, bool hasKey)
    {
        _follower = follower;
        _hasKey = hasKey;
    }

    /// <summary>Returns the rows that have a key, without examining the others.</summary>
    /// <param name="key">The key, which is compared ordinally.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">The view was registered without a key.</exception>
    /// <exception cref="DoozerUnavailableException">The view is not current within 15 s.</exception>
    /// <exception cref="OrleansException">A state cannot be read, so the answer could be incomplete.</exception>
    public async Task<IReadOnlyList<TRow>> FindAsync(string key, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (!_hasKey)
        {
            throw new InvalidOperationException(
                $"The query failed, because {_follower.Subject} has no key. Pass one to AddStateView, or call QueryAsync.");
        }

        var table = await _follower.CatchUpAsync(cancellationToken).ConfigureAwait(false);
        return RowsOf(table, table.Find(key)).ToList();
    }

    /// <summary>Examines all rows, and returns those that match. Count, sort and page the result with LINQ.</summary>
    /// <param name="filter">The condition, or null for all rows.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="DoozerUnavailableException">The view is not current within 15 s.</exception>
    /// <exception cref="OrleansException">A state cannot be read, so the answer could be incomplete.</exception>
    public async Task<IReadOnlyList<TRow>> QueryAsync(
        Func<TRow, bool>? filter = null, CancellationToken cancellationToken = default)
    {
        var table = await _follower.CatchUpAsync(cancellationToken).ConfigureAwait(false);
        var rows = RowsOf(table, table.Entries);
        return (filter is null ? rows : rows.Where(filter)).ToList();
    }

    private IEnumerable<TRow> RowsOf(ViewTable table, IEnumerable<ViewEntry> entries)
    {
        if (_follower.DescribeUnreadable(table) is { } problem)
        {
            throw new OrleansException($"The query failed, because {problem}.");
        }

        return entries.Select(static entry => (TRow)entry.Row);
    }
}
