namespace Orleans.Doozer.Operations.Rollback;

/// <summary>The time and the author of a change.</summary>
/// <param name="TimeMs">The time in Unix milliseconds, or 0 if it was not recorded.</param>
/// <param name="Author">The author, if it was recorded.</param>
internal readonly record struct ChangeStamp(long TimeMs, string? Author)
{
    /// <summary>
    /// Determines whether two changes seem to belong to one transaction. The versions record no boundaries, but the changes of
    /// a transaction have the same time and author.
    /// </summary>
    public bool SharesTransactionWith(ChangeStamp other) => TimeMs > 0 && this == other;
}
