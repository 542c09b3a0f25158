using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Keeps the file that tells all publishers of a provider to encrypt. Each publication is conditional on that file's revision, so
/// a client needs no setting, and follows a change at once. The file is encrypted itself, which proves a publisher's keys.
/// </summary>
/// <param name="store">The provider's store.</param>
/// <param name="survey">The silos, or null in an Orleans client.</param>
/// <param name="logger">The log.</param>
internal sealed partial class StreamEncryption(StreamStore store, SiloSurvey? survey, ILogger logger)
{
    private static readonly byte[] Content = "The publishers of this stream provider encrypt their events.\n"u8.ToArray();

    private readonly Lock _lock = new();
    private Task<Revision>? _marker = store.Keys.Encrypts ? null : Task.FromResult(Revision.Missing);
    private bool _hasWarned;

    private ValueCodec Codec => store.Keys.Codec;

    private string Path => store.Files.EncryptionMarker;

    /// <summary>Returns the last known revision of the file, which is <see cref="Revision.Missing"/> for plaintext.</summary>
    public Task<Revision> GetMarkerAsync()
    {
        lock (_lock)
        {
            if (_marker is null or { IsFaulted: true } or { IsCanceled: true })
            {
                _marker = Task.Run(ReadMarkerAsync);
            }

            return _marker;
        }
    }

    /// <summary>Forgets a revision that the store has refused.</summary>
    public void Forget(Revision marker)
    {
        lock (_lock)
        {
            if (_marker is { IsCompletedSuccessfully: true } && _marker.Result == marker)
            {
                _marker = null;
            }
        }
    }

    public ReadOnlyMemory<byte> Encode(byte[] batch, Revision marker) =>
        Codec.Encode("the batch", batch, compress: false, encrypt: marker != Revision.Missing);

    /// <summary>Makes the file agree with the silos' settings, and with this silo's first key.</summary>
    public async Task UpdateMarkerAsync(SiloRoles roles, CancellationToken cancellationToken)
    {
        var marker = await store.Client.GetAsync(Path, default, cancellationToken).ConfigureAwait(false);
        if (marker is not null && roles.ForbidEncryption)
        {
            await store.Client.If(Path).IsAt(marker.Revision).Delete(Path).CommitAsync(cancellationToken).ConfigureAwait(false);
        }
        else if (store.Keys.Encrypts && roles.IsComplete && !roles.HasEarlierReader && NeedsWrite(marker))
        {
            await WriteAsync(marker?.Revision ?? Revision.Missing, cancellationToken).ConfigureAwait(false);
        }

        if (store.Keys.Encrypts && roles.HasEarlierReader && !_hasWarned)
        {
            _hasWarned = true;
            LogDeferred(logger, store.Provider);
        }
    }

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

    private async Task<Revision> ReadMarkerAsync()
    {
        using var scope = UnsampledScope.Start();
        var marker = await store.Client.GetAsync(Path).ConfigureAwait(false);
        while (marker is null && store.Keys.Encrypts && !await survey!.HasEarlierReaderAsync().ConfigureAwait(false))
        {
            await WriteAsync(Revision.Missing, CancellationToken.None).ConfigureAwait(false);
            marker = await store.Client.GetAsync(Path).ConfigureAwait(false);
        }

        if (marker is null)
        {
            return Revision.Missing;
        }

        try
        {
            Codec.Decode(Path, marker.Value);
            return marker.Revision;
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

    [LoggerMessage(2, LogLevel.Warning,
        "The stream provider '{Provider}' does not encrypt its events yet, because a silo of an earlier release could not read "
        + "them. Upgrade all silos.")]
    private static partial void LogDeferred(ILogger logger, string provider);
}
