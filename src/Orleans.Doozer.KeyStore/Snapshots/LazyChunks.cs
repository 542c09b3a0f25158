using System.Collections;
using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>The chunks of a snapshot, which are encoded while they are enumerated.</summary>
/// <param name="chunks">The encoder.</param>
/// <param name="estimatedBytes">Their approximate total size.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LazyChunks(IEnumerable<byte[]> chunks, long estimatedBytes) : IEnumerable<byte[]>
{
    /// <summary>Gets the approximate total size, for which a journal reserves space.</summary>
    public long EstimatedBytes => estimatedBytes;

    /// <inheritdoc/>
    public IEnumerator<byte[]> GetEnumerator() => chunks.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
