namespace Orleans.Doozer;

/// <summary>
/// Represents a held lease. Files bound to it are deleted when it expires or is revoked. It is renewed in the background until it
/// is disposed or this process exits.
/// </summary>
public interface IDoozerLease : IAsyncDisposable
{
    /// <summary>Gets the id with which writes bind files to this lease.</summary>
    LeaseId Id { get; }

    /// <summary>
    /// Gets a token that is canceled when the lease may have expired, always before the store releases anything bound to it.
    /// </summary>
    CancellationToken Lost { get; }
}
