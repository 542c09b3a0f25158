using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>A stored state, after Doozer's compression and encryption are removed.</summary>
/// <param name="Bytes">The value, or null if the state is absent or cleared.</param>
/// <param name="ETag">The provider's ETag, which a cleared state may have too.</param>
/// <param name="NeedsEncoding">Whether Doozer would compress or encrypt the value differently today.</param>
internal sealed record RawRecord(byte[]? Bytes, string? ETag, bool NeedsEncoding = false);

/// <summary>Reads and writes the bytes of the states in a storage that uses <see cref="RawSerializer"/>.</summary>
internal sealed class RawStorage(IGrainStorage storage)
{
    /// <summary>Gets the storage if it is Doozer's, and otherwise null.</summary>
    public DoozerGrainStorage? Doozer { get; } = storage as DoozerGrainStorage;

    public async Task<RawRecord> ReadAsync(StateKey key, CancellationToken cancellationToken)
    {
        var state = new GrainState<RawState>(new());
        await storage.ReadStateAsync(key.Name, key.Grain, state, cancellationToken).ConfigureAwait(false);
        if (!state.RecordExists)
        {
            return new(null, state.ETag);
        }

        var bytes = state.State?.Bytes ?? throw new NotSupportedException("its provider does not use the configured serializer");
        return new(bytes, state.ETag);
    }

    /// <summary>Reads a state of the target, where compression or encryption may have been turned on since.</summary>
    public async Task<RawRecord> ReadWithEncodingAsync(StateKey key, CancellationToken cancellationToken)
    {
        if (Doozer is not { } doozer)
        {
            return await ReadAsync(key, cancellationToken).ConfigureAwait(false);
        }

        var path = doozer.Files.Of(key.Grain, key.Name);
        if (await doozer.Doozer.GetAsync(path, default, cancellationToken).ConfigureAwait(false) is not { } file)
        {
            return new(null, null);
        }

        if (OrleansFiles.IsCleared(path, file.Value.Span))
        {
            return new(null, new StateEtag(file.Revision, IsCleared: true).ToString());
        }

        var content = doozer.Codec.Decrypt(path, file.Value);
        var plain = doozer.Codec.Decode(path, content);
        var isEncrypted = ValueCodec.IsEncrypted(file.Value.Span);
        var encrypts = doozer.Encrypt ?? isEncrypted;
        var needsEncryption = encrypts && !isEncrypted;
        var needsCompression = doozer.ShouldCompress(plain.Span, encrypts) && !ValueCodec.IsCompressed(content.Span)
            && doozer.Codec.Encode(path, plain, compress: true, encrypt: false).Length < plain.Length;
        return new(plain.ToArray(), new StateEtag(file.Revision).ToString(), needsEncryption || needsCompression);
    }

    /// <summary>Writes a value in place of a record that was read, and returns the new record.</summary>
    public async Task<RawRecord> WriteAsync(StateKey key, RawRecord old, byte[] bytes, CancellationToken cancellationToken)
    {
        var state = new GrainState<RawState>(new() { Bytes = bytes }) { ETag = old.ETag, RecordExists = old.Bytes is not null };
        await storage.WriteStateAsync(key.Name, key.Grain, state, cancellationToken).ConfigureAwait(false);
        return new(bytes, state.ETag);
    }

    public Task ClearAsync(StateKey key, string? etag, CancellationToken cancellationToken) => storage.ClearStateAsync(
        key.Name, key.Grain, new GrainState<RawState>(new()) { ETag = etag, RecordExists = true }, cancellationToken);
}
