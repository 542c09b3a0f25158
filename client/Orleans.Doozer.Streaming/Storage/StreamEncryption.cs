using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Streaming;

/// <summary>The state of the file that tells publishers to encrypt.</summary>
/// <param name="Revision">Its revision, which is <see cref="Revision.Missing"/> for plaintext.</param>
/// <param name="KeyId">Its key, which the silos are known to have.</param>
internal sealed record EncryptionMarker(Revision Revision, string? KeyId)
{
    public static EncryptionMarker Missing { get; } = new(Revision.Missing, null);
}

/// <summary>
/// Keeps the file that tells all publishers of a provider to encrypt. Each publication is conditional on that file's revision, so
/// a client needs no setting, and follows a change at once. The file is encrypted itself, which proves a publisher's keys.
/// </summary>
/// <param name="store">The provider's store.</param>
/// <param name="logger">The log.</param>
internal sealed partial class StreamEncryption(StreamStore store, ILogger logger)
{
    // The file rarely changes, so more tries of a publication would indicate a fault.
    private const int MaxTries = 5;

    private static readonly byte[] Content = "The publishers of this stream provider encrypt their events.\n"u8.ToArray();

    private readonly Lock _lock = new();
    private Task<EncryptionMarker>? _marker = store.Keys.Encrypts ? null : Task.FromResult(EncryptionMarker.Missing);

    private ValueCodec Codec => store.Keys.Codec;

    private string Path => store.Files.EncryptionMarker;

    /// <summary>Counts a write that has failed because the file has changed since its batches were encoded.</summary>
    /// <exception cref="DoozerUnavailableException">The file keeps changing.</exception>
    public void CountChange(ref int tries)
    {
        tries++;
        if (tries == MaxTries)
        {
            throw new DoozerUnavailableException(
                $"the events were not published: {Path} keeps changing; give all silos the same encryption settings, and try "
                + "again");
        }
    }

    /// <summary>Returns the last known state of the file.</summary>
    public Task<EncryptionMarker> GetMarkerAsync()
    {
        lock (_lock)
        {
            if (_marker is null or { IsFaulted: true } or { IsCanceled: true } || HasRetiredKey(_marker))
            {
                _marker = Task.Run(ReadMarkerAsync);
            }

            return _marker;
        }
    }

    /// <summary>Forgets a revision that the store has refused.</summary>
    public void Forget(EncryptionMarker marker)
    {
        lock (_lock)
        {
            if (_marker is { IsCompletedSuccessfully: true } && _marker.Result == marker)
            {
                _marker = null;
            }
        }
    }

    /// <summary>Returns the condition of a transaction whose batches were encoded for a marker.</summary>
    public DoozerCompare ConditionOf(EncryptionMarker marker) => new(Path, CompareKind.At, marker.Revision);

    /// <summary>Encodes a batch. A client uses the file's key, because the silos may lack its first one.</summary>
    public ReadOnlyMemory<byte> Encode(byte[] batch, EncryptionMarker marker)
    {
        if (marker.KeyId is { } id && !store.Keys.Encrypts)
        {
            return Codec.EncryptWith("the batch", batch, id);
        }

        return Codec.Encode("the batch", batch, compress: false, encrypt: marker.Revision != Revision.Missing);
    }

    /// <summary>Makes the file agree with the silos' settings, and with this silo's first key.</summary>
    public async Task UpdateMarkerAsync(ProviderRoles roles, CancellationToken cancellationToken)
    {
        var marker = await store.Client.GetAsync(Path, default, cancellationToken).ConfigureAwait(false);
        if (marker is not null && roles.ForbidEncryption && IsTurnedOff(marker))
        {
            await store.Client.If(Path).IsAt(marker.Revision).Delete(Path).CommitAsync(cancellationToken).ConfigureAwait(false);
        }
        else if (store.Keys.Encrypts && roles.IsComplete && NeedsWrite(marker))
        {
            await WriteAsync(marker?.Revision ?? Revision.Missing, cancellationToken).ConfigureAwait(false);
        }
    }

    // Losing a setting must not end encryption. That takes false, or 'doozer encrypt --undo' of the file.
    private bool IsTurnedOff(DoozerEntry marker) => store.Keys.IsTurnedOff || !ValueCodec.IsEncrypted(marker.Value.Span);

    private bool HasRetiredKey(Task<EncryptionMarker> marker) =>
        marker is { IsCompletedSuccessfully: true, Result.KeyId: { } id } && !Codec.HasKey(id);

    // A file whose key this silo lacks stays, so that one silo with a wrong key cannot lock the others out.
    private bool NeedsWrite(DoozerEntry? marker)
    {
        if (marker is null || ValueCodec.FindKeyId(Path, marker.Value.Span) is not { } id)
        {
            return true;
        }

        return id != Codec.RequireFirstKey().Id && Codec.HasKey(id);
    }

    private async Task WriteAsync(Revision expected, CancellationToken cancellationToken)
    {
        var value = Codec.Encode(Path, Content, compress: false, encrypt: true);
        var result = await store.Client.If(Path).IsAt(expected).Set(Path, value).CommitAsync(cancellationToken)
            .ConfigureAwait(false);
        if (result.Succeeded)
        {
            LogEncrypting(logger, store.Provider, Codec.RequireFirstKey().Id);
        }
    }

    private async Task<EncryptionMarker> ReadMarkerAsync()
    {
        using var scope = UnsampledScope.Start();
        var marker = await store.Client.GetAsync(Path).ConfigureAwait(false);
        while (marker is null && store.Keys.Encrypts)
        {
            await WriteAsync(Revision.Missing, CancellationToken.None).ConfigureAwait(false);
            marker = await store.Client.GetAsync(Path).ConfigureAwait(false);
        }

        if (marker is null)
        {
            return EncryptionMarker.Missing;
        }

        if (!store.Keys.Encrypts && !ValueCodec.IsEncrypted(marker.Value.Span))
        {
            throw new DoozerUnavailableException(
                $"the events were not published: {Path} was decrypted, and names no key; try again in 10 s");
        }

        try
        {
            Codec.Decode(Path, marker.Value);
            return new(marker.Revision, ValueCodec.FindKeyId(Path, marker.Value.Span));
        }
        catch (ValueCodecException exception)
        {
            throw new InvalidOperationException(
                $"The events were not published, because the stream provider '{store.Provider}' encrypts them, and this process "
                + $"lacks its key: {exception.Message}.");
        }
    }

    [LoggerMessage(1, LogLevel.Information, "The stream provider '{Provider}' encrypts its events with the key {Key}")]
    private static partial void LogEncrypting(ILogger logger, string provider, string key);
}
