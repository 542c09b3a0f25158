namespace Orleans.Doozer;

/// <summary>Writes a serialized state.</summary>
/// <param name="etag">Decides whether the state is encrypted.</param>
/// <param name="codec">The storage's codec.</param>
/// <param name="plain">The serialized state.</param>
/// <param name="shouldCompress">Decides whether to compress some bytes, given whether they are then encrypted.</param>
internal sealed class ValuePart(
    EtagPart etag, ValueCodec codec, ReadOnlyMemory<byte> plain, Func<ReadOnlySpan<byte>, bool, bool> shouldCompress) : WritePart
{
    private DoozerWrite? _write;

    /// <summary>Gets the state in the encoding of the last attempt.</summary>
    public KnownState Known { get; private set; }

    public int StoredBytes => _write?.Value.Length ?? 0;

    public override ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        if (_write is null || Known.IsEncrypted != etag.Encrypts)
        {
            var path = etag.State.Path;
            var value = codec.Encode(path, plain, shouldCompress(plain.Span, etag.Encrypts), etag.Encrypts, out var encoding);
            _write = new(WriteKind.Set, path, value);
            Known = new(plain.Span, encoding);
        }

        draft.AddStorageWrite(_write);
        return default;
    }
}
