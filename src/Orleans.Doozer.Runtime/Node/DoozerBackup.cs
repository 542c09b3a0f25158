using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Operations.Backups;
using Orleans.Doozer.Runtime;

namespace Orleans.Doozer;

/// <summary>Backs up the stores of this silo while they serve. <c>AddDoozer()</c> registers it as a service.</summary>
public sealed class DoozerBackup(IStoreNodes stores, IOptions<DoozerOptions> options)
{
    /// <summary>Writes every store of this silo to a stream, in the format of <c>doozer backup --all</c>.</summary>
    /// <remarks>
    /// The backup covers only this silo's <see cref="DoozerOptions.Stores"/>, and omits a store that only other silos list.
    /// The snapshot of each store contains every write that was acknowledged before this call. The snapshots share no point in
    /// time. After an exception the output is incomplete, and <c>doozerd restore</c> rejects it.
    /// </remarks>
    /// <param name="destination">The stream, which need not be seekable. It is flushed and left open.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <returns>The revision at which each store was saved.</returns>
    /// <exception cref="DoozerUnavailableException">A store has no quorum, and nothing has been written; or the silo's memory
    /// does not match a store's checksum.</exception>
    public async Task<IReadOnlyDictionary<string, Revision>> WriteAsync(
        Stream destination, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        var revisions = new Dictionary<string, Revision>(StringComparer.Ordinal);
        var backups = new OrderedDictionary<string, IAsyncEnumerable<byte[]>>(StringComparer.Ordinal);
        foreach (var store in options.Value.Stores)
        {
            var view = await stores.Get(store).ReadAsync(DoozerRead.Linearizable, cancellationToken);
            revisions[store] = view.Revision;
            backups[store] = stores.Get(store).EncodeBackup(view, Glob.Everything, withVersions: true);
        }

        await BackupArchive.WriteAsync(
            backups.Keys,
            store => BackupOrigin.RecordAsync(
                ReadAsync(backups[store], cancellationToken), () => Task.FromResult(stores.Get(store).Status.ClusterId)),
            bytes => destination.WriteAsync(bytes, cancellationToken).AsTask());
        await destination.FlushAsync(cancellationToken);
        return revisions;
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        IAsyncEnumerable<byte[]> chunks, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var chunk in chunks.WithCancellation(cancellationToken))
        {
            yield return chunk;
        }
    }
}
