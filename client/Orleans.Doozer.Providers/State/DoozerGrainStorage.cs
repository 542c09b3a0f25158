using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>Stores small grain state in a Doozer cluster.</summary>
internal sealed class DoozerGrainStorage(
    IDoozer doozer, StateFiles files, IGrainStorageSerializer serializer, IActivatorProvider activators, TimeProvider time)
    : IGrainStorage
{
    private readonly StateTombstones _tombstones = new(doozer, $"cleared state in {files.Root}", time);

    /// <summary>Gets the reporter of the states that exceed a limit or that the serializer rejects.</summary>
    public RejectedStates Rejections { get; init; } = new("", NullLogger.Instance, time);

    /// <summary>Gets the serializer of Orleans' messages, which decides whether an exception can reach a caller.</summary>
    public Serializer? Messages { get; init; }

    public ValueCodec Codec { get; init; } = ValueCodec.Create();

    public bool Compress { get; init; }

    public bool Encrypt { get; init; }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, default);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, default);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, default);

    public async Task ReadStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var file = await doozer.GetAsync(files.Of(grainId, stateName), default, cancellationToken).ConfigureAwait(false);
        var isCleared = file is not null && OrleansFiles.IsCleared(file.Path, file.Value.Span);
        var state = file is null || isCleared ? default : Deserialize<T>(stateName, grainId, file);
        grainState.State = state ?? New<T>();
        grainState.ETag = file is null ? null : new StateEtag(file.Revision, isCleared).ToString();
        grainState.RecordExists = file is not null && !isCleared;
    }

    public async Task WriteStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var path = files.Of(grainId, stateName);
        var value = Serialize(stateName, grainId, path, grainState.State);
        try
        {
            var revision = await WriteAsync(
                stateName, grainId, grainState.ETag,
                expected => doozer.If(path).IsAt(expected).Set(path, value).CommitAsync(cancellationToken)).ConfigureAwait(false);
            grainState.ETag = new StateEtag(revision).ToString();
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded)
        {
            throw Rejections.Report(stateName, grainId, exception);
        }

        grainState.RecordExists = true;
    }

    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var path = files.Of(grainId, stateName);
        var revision = await WriteAsync(
            stateName, grainId, grainState.ETag,
            expected => _tombstones.ClearAsync(path, expected, cancellationToken)).ConfigureAwait(false);
        grainState.ETag = new StateEtag(revision, IsCleared: true).ToString();
        grainState.State = New<T>();
        grainState.RecordExists = false;
    }

    private static async Task<Revision> WriteAsync(
        string stateName, GrainId grainId, string? etag, Func<Revision, Task<TransactionResult>> write)
    {
        if (StateEtag.Parse(etag) is { } known)
        {
            var written = await write(known.Revision).ConfigureAwait(false);
            if (!written.Succeeded && known.IsCleared)
            {
                // The tombstone has expired, unless another activation overwrote it.
                written = await write(Revision.Missing).ConfigureAwait(false);
            }

            if (written.Succeeded)
            {
                return written.Revision;
            }
        }

        throw new InconsistentStateException(
            $"The state '{stateName}' of grain {grainId} was not written: its ETag does not match. "
                + "Another activation or an operator changed or deleted it, or the store was restored or replaced. "
                + "Orleans deactivates the grain, and the next call reloads the state.",
            storedEtag: null, currentEtag: etag);
    }

    private T? Deserialize<T>(string stateName, GrainId grainId, DoozerEntry file)
    {
        try
        {
            return serializer.Deserialize<T>(Codec.Decode(file.Path, file.Value));
        }
        catch (ValueCodecException exception)
        {
            throw Rejections.Report(
                grainId,
                $"The state '{stateName}' of grain {grainId} cannot be read at revision {file.Revision}: {exception.Message}.");
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            throw ReportSerializerFailure(
                grainId,
                exception,
                isSecret: Encrypt || ValueCodec.IsEncrypted(file.Value.Span),
                $"The state '{stateName}' of grain {grainId} cannot be read from {file.Path} at revision {file.Revision}",
                "Correct the file or roll it back. If its value is right, check that the state's classes still match it and have "
                    + "[GenerateSerializer].");
        }
    }

    private ReadOnlyMemory<byte> Serialize<T>(string stateName, GrainId grainId, string path, T state)
    {
        try
        {
            return Codec.Encode(path, serializer.Serialize(state).ToMemory(), Compress, Encrypt);
        }
        catch (ValueCodecException exception)
        {
            throw Rejections.Report(grainId, $"The state '{stateName}' of grain {grainId} was not written: {exception.Message}.");
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            throw ReportSerializerFailure(
                grainId,
                exception,
                isSecret: Encrypt,
                $"The state '{stateName}' of grain {grainId} was not written, because it cannot be serialized",
                "Change the state's classes or the storage's serializer.");
        }
    }

    private OrleansException ReportSerializerFailure(
        GrainId grainId, Exception cause, bool isSecret, string failure, string remedy)
    {
        if (isSecret)
        {
            return Rejections.Report(
                grainId, $"{failure}: {cause.GetType().Name} (its message is omitted, because it may quote the state). {remedy}");
        }

        Rejections.ReportSerializerFailure(grainId, cause);
        return new($"{failure}: {DescribeCause(cause)}. {remedy}", KeepIfSendable(cause)!);
    }

    /// <summary>Returns the exception if Orleans can send it with all its causes. Any other would fail the response.</summary>
    private Exception? KeepIfSendable(Exception cause)
    {
        try
        {
            if (Messages?.Deserialize<Exception>(Messages.SerializeToArray(cause)) is not null)
            {
                return cause;
            }
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // The cause is logged, and the caller receives its text.
        }

        return null;
    }

    private static string DescribeCause(Exception exception)
    {
        var text = $"{exception.GetType().Name}: {exception.Message.TrimEnd('.')}";
        return exception.InnerException is { } inner ? $"{text} ---> {DescribeCause(inner)}" : text;
    }

    private T New<T>() => activators.GetActivator<T>().Create();
}
