using System.Collections.Concurrent;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Saves base snapshots, one at a time for each store. Each chunk is encoded while the previous one is written, so at most two
/// chunks are in memory. The encoder may read old values from the disk, so it uses neither the pool nor the journal's thread.
/// </summary>
internal sealed class SnapshotSaver(JournalWriter writer)
{
    // No store has an empty name.
    private const string AllStores = "";

    private readonly ConcurrentDictionary<string, SemaphoreSlim> _gates = new(StringComparer.Ordinal);

    /// <summary>Saves a snapshot, and keeps the votes from taking the space that its remaining chunks need.</summary>
    public async Task SaveAsync(string store, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken)
    {
        var claimed = chunks switch
        {
            LazyChunks lazy => lazy.EstimatedBytes,
            IReadOnlyCollection<byte[]> copied => copied.Sum(static chunk => (long)chunk.Length),
            _ => 0,
        };
        writer.Claim(claimed);
        try
        {
            await Task.Run(() => SaveInTurnAsync(store, Save, cancellationToken), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            writer.Claim(-claimed);
        }

        Task Save() => SaveOneAsync(store, slot, chunks.Select(Release), cancellationToken);

        byte[] Release(byte[] chunk)
        {
            // A part of the claim remains until the end, in case the estimate is too low.
            var bytes = Math.Min(chunk.Length, claimed / 2);
            claimed -= bytes;
            writer.Claim(-bytes);
            return chunk;
        }
    }

    // Concurrent saves could divide scarce space so that none completes, and none frees its predecessor.
    private Task SaveInTurnAsync(string store, Func<Task> save, CancellationToken cancellationToken) =>
        writer.Reserve?.Space is { IsAmple: false }
            ? RunInTurnAsync(store, () => RunInTurnAsync(AllStores, save, cancellationToken), cancellationToken)
            : RunInTurnAsync(store, save, cancellationToken);

    private async Task SaveOneAsync(string store, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken)
    {
        long? generation = null;
        await writer.WritePieceAsync(storage => generation = storage.NewGeneration(store, slot));
        await WriteAsync(
            store,
            generation ?? throw new ArgumentOutOfRangeException(
                nameof(slot), $"The base snapshot of store '{store}' is newer than slot {slot}; replacing it would lose entries."),
            slot, chunks, cancellationToken);
    }

    private async Task RunInTurnAsync(string key, Func<Task> work, CancellationToken cancellationToken)
    {
        var gate = _gates.GetOrAdd(key, _ => new SemaphoreSlim(1));
        await gate.WaitAsync(cancellationToken);
        try
        {
            await work();
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task WriteAsync(
        string store, long generation, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken)
    {
        Task written = Task.CompletedTask;
        try
        {
            var count = 0;
            using var encoder = chunks.GetEnumerator();
            while (await BlockingWork.RunAsync(encoder.MoveNext))
            {
                var chunk = encoder.Current;
                await written;
                cancellationToken.ThrowIfCancellationRequested();
                var number = count++;
                written = writer.WritePieceAsync(storage => storage.WriteChunk(store, generation, number, slot, chunk));
            }

            await written;
            cancellationToken.ThrowIfCancellationRequested();
            await writer.WritePieceAsync(storage => storage.SwitchSnapshot(store, generation, slot, count));
        }
        catch
        {
            await DropAsync(store, generation, written);
            throw;
        }
    }

    // The chunks of an unfinished snapshot are invisible. They are removed in the background, or at the next start.
    private async Task DropAsync(string store, long generation, Task written)
    {
        try
        {
            await written;
            await writer.WritePieceAsync(storage => storage.DropSnapshot(store, generation));
        }
        catch (JournalException)
        {
            // The journal has stopped. The caller rethrows the original exception.
        }
    }
}
