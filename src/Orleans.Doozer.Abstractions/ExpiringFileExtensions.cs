using System.Text;

namespace Orleans.Doozer;

/// <summary>Writes files that delete themselves, such as cooldowns and markers for deduplication.</summary>
public static class ExpiringFileExtensions
{
    /// <summary>
    /// Writes a file that expires after <paramref name="ttl"/>, if its revision is exactly <paramref name="expected"/>. A later
    /// write replaces the expiry, and one without a TTL makes the file persistent.
    /// </summary>
    /// <remarks>
    /// The file expires by the store's clock (<see cref="IDoozer.GetTimeAsync"/>), regardless of restarts and changes of leader.
    /// The leader deletes it shortly after that time. Versions and dumps omit it. A rollback, a restore or a recovery keeps it
    /// with its deadline (<see cref="DoozerEntry.ExpiresAt"/>).
    /// </remarks>
    /// <param name="doozer">The store.</param>
    /// <param name="path">The file's path.</param>
    /// <param name="value">The complete new value.</param>
    /// <param name="expected">
    /// The revision that you read, <see cref="Revision.Missing"/> to create the file, or <see cref="Revision.Clobber"/> to write
    /// unconditionally.
    /// </param>
    /// <param name="ttl">The TTL, from 1 ms to 3,650 days.</param>
    /// <param name="cancellationToken">Cancels the wait. The file may still be written.</param>
    /// <returns>The revision of the change, or null if the file has another revision and nothing was changed.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is out of range.</exception>
    /// <exception cref="DoozerException">
    /// <see cref="DoozerErrorCode.UnknownVerb"/>: some nodes run a version without expiring files.
    /// </exception>
    public static async Task<Revision?> TrySetExpiringAsync(
        this IDoozer doozer, string path, ReadOnlyMemory<byte> value, Revision expected, TimeSpan ttl,
        CancellationToken cancellationToken = default)
    {
        var transaction = doozer.Transaction().Set(path, value, LeaseId.ExpiringAfter(ttl));
        if (expected != Revision.Clobber)
        {
            transaction.If(path).IsAt(expected);
        }

        try
        {
            var result = await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
            return result.Succeeded ? result.Revision : null;
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LeaseEnded)
        {
            throw new DoozerException(DoozerErrorCode.UnknownVerb, Expiry.Unsupported);
        }
    }

    /// <summary>Writes UTF-8 text that expires after <paramref name="ttl"/>, as the overload for bytes does.</summary>
    /// <returns>The revision of the change, or null if the file has another revision and nothing was changed.</returns>
    public static Task<Revision?> TrySetExpiringAsync(
        this IDoozer doozer, string path, string text, Revision expected, TimeSpan ttl,
        CancellationToken cancellationToken = default) =>
        doozer.TrySetExpiringAsync(path, Encoding.UTF8.GetBytes(text), expected, ttl, cancellationToken);
}
