using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>Stores small grain state in a Doozer cluster.</summary>
internal sealed class DoozerGrainStorage(
    IDoozer doozer, StateFiles files, IGrainStorageSerializer serializer, IActivatorProvider activators, TimeProvider time)
    : IGrainStorage, IDoozerGrainStorage
{
    private readonly StateTombstones _tombstones = new($"cleared state in {files.Root}", time);
    private readonly ConcurrentDictionary<Type, bool> _readableTypes = [];

    public JointStates Joint { get; init; } = new(accessor: null);

    /// <summary>Gets the reporter of the states that exceed a limit or that the serializer rejects.</summary>
    public RejectedStates Rejections { get; init; } = new("", NullLogger.Instance, time);

    /// <summary>Gets the serializer of Orleans' messages, which decides whether an exception can reach a caller.</summary>
    public Serializer? Messages { get; init; }

    public ValueCodec Codec { get; init; } = ValueCodec.Create();

    /// <inheritdoc cref="DoozerGrainStorageOptions.Compress"/>
    public bool? Compress { get; init; } = false;

    /// <inheritdoc cref="DoozerGrainStorageOptions.Encrypt"/>
    public bool? Encrypt { get; init; } = false;

    /// <summary>Gets whether every write is read back. The first of a type can lack the class that cannot be read.</summary>
    public bool ReadsBackEveryWrite { get; init; }

    /// <summary>Gets the unique keys of this storage's states. The silo adds them before it activates any grain.</summary>
    public List<UniqueKey> UniqueKeys { get; } = [];

    public IDoozer Doozer => doozer;

    public StateFiles Files => files;

    /// <inheritdoc cref="StateFiles.ListAsync"/>
    public IAsyncEnumerable<StoredState> ListAsync(CancellationToken cancellationToken) =>
        files.ListAsync(doozer, Codec, cancellationToken);

    public async Task<bool> MayHaveStatesAsync(string grainPrefix, DoozerRead read)
    {
        foreach (var glob in files.GlobsOf(grainPrefix))
        {
            var page = await doozer.ReadPageAsync(glob, after: null, limit: 1, read).ConfigureAwait(false);
            if (page.Entries.Length > 0 || page.HasMore)
            {
                return true;
            }

            read = DoozerRead.AtLeast(page.Revision);
        }

        return false;
    }

    /// <summary>Determines whether states may be compressed. The size of compressed ciphertext can reveal a secret.</summary>
    public bool MayCompress(bool encrypt) => Compress ?? !encrypt;

    /// <summary>Decides whether to compress a serialized state. A large one may fit only in that form, however dense it is.</summary>
    public bool ShouldCompress(ReadOnlySpan<byte> plain, bool encrypt)
    {
        var maySkip = Compress is null && plain.Length <= StateSize.LimitOf(doozer) / 2;
        return MayCompress(encrypt) && !(maySkip && Gzip.SeemsDense(plain));
    }

    /// <summary>Returns the state that a grain would get from some decoded bytes.</summary>
    public T Deserialize<T>(ReadOnlyMemory<byte> plain) => serializer.Deserialize<T>(plain) ?? New<T>();

    public string PathOf(GrainId grain, string stateName) => files.Of(grain, stateName);

    public void Attach(IGrainContext activation, string stateName, IJointState state) => Joint.Add(activation, stateName, state);

    public async ValueTask<bool> SharesStoreAsync(IDoozer client)
    {
        if (ReferenceEquals(client, doozer))
        {
            return true;
        }

        if (client.Store != doozer.Store || client is not DoozerClient other || doozer is not DoozerClient own)
        {
            return false;
        }

        // Addresses prove nothing, and a client learns its cluster's ID only from certain replies.
        if (!HaveSameId())
        {
            await Task.WhenAll(own.RevisionAsync(), other.RevisionAsync()).ConfigureAwait(false);
        }

        return HaveSameId();

        bool HaveSameId() => own.ClusterId is { Length: > 0 } id && id == other.ClusterId;
    }

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, default);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, default);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, default);

    public async Task ReadStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var caller = Joint.Caller;
        var file = await doozer.GetAsync(files.Of(grainId, stateName), default, cancellationToken).ConfigureAwait(false);
        if (file is null || OrleansFiles.IsCleared(file.Path, file.Value.Span))
        {
            grainState.State = New<T>();
            IssuedEtags.IssueAfterEmptyRead(grainState, file?.Revision);
            grainState.RecordExists = false;
        }
        else
        {
            grainState.State = Deserialize<T>(stateName, grainId, file, out var known);
            IssuedEtags.IssueAfterRead(grainState, file.Revision, known);
            RememberKeys(stateName, grainId, grainState, file.Revision);
            grainState.RecordExists = true;
        }

        Joint.Find(caller, grainId, stateName)?.OnReplaced();
    }

    public async Task WriteStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var plain = Serialize(stateName, grainId, grainState);

        // Nothing may be awaited between the serialization and this call, or the changes would not match the state.
        if (Joint.Find(Joint.Caller, grainId, stateName)?.BeginWrite() is not { } joint)
        {
            await StoreAsync(stateName, grainId, grainState, plain, joint: null, cancellationToken).ConfigureAwait(false);
            return;
        }

        try
        {
            // The token belongs to a plain write, whose caller must not cancel the commits of others.
            await StoreAsync(stateName, grainId, grainState, plain, joint, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            joint.OnFailed(exception);
            throw;
        }
    }

    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var path = files.Of(grainId, stateName);
        var caller = Joint.Caller;
        var etag = CreateEtagPart(new(path, grainId, stateName), grainState);
        List<WritePart> parts = [etag, _tombstones.CreatePart(path, () => NameRecord.Create(etag.State, Codec, etag.Encrypts))];
        var cleared = await WriteLoop.CommitAsync(doozer, parts, cancellationToken).ConfigureAwait(false);
        IssuedEtags.IssueAfterClear(grainState, cleared.Revision, etag.Encrypts);
        grainState.State = New<T>();
        grainState.RecordExists = false;
        Joint.Find(caller, grainId, stateName)?.OnReplaced();
    }

    private EtagPart CreateEtagPart<T>(StoredState state, IGrainState<T> holder) =>
        new(doozer, Codec, state, IssuedEtags.Describe(holder), Encrypt);

    private async Task StoreAsync<T>(
        string stateName,
        GrainId grainId,
        IGrainState<T> grainState,
        ReadOnlyMemory<byte> plain,
        IJointWrite? joint,
        CancellationToken cancellationToken)
    {
        var etag = CreateEtagPart(new(files.Of(grainId, stateName), grainId, stateName), grainState);
        var value = new ValuePart(etag, Codec, plain, ShouldCompress);
        var names = new NameRecordPart(etag, Codec);
        List<WritePart> parts = [etag, value, names];
        if (CreateFencePart(etag, grainState) is { } fences)
        {
            parts.Add(fences);
        }

        try
        {
            joint?.AddParts(doozer, parts);
            var written = await WriteLoop.CommitAsync(doozer, parts, cancellationToken).ConfigureAwait(false);
            IssuedEtags.IssueAfterWrite(grainState, written.Revision, value.Known, names.IsRecorded);
        }
        catch (ValueCodecException exception)
        {
            throw Rejections.Report(grainId, $"The state '{stateName}' of grain {grainId} was not written: {exception.Message}.");
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded)
        {
            // The store's error has the same code for a full store, where the setting is not the cause.
            var needsCompression = !MayCompress(etag.Encrypts) && value.StoredBytes > StateSize.LimitOf(doozer) / 2;
            throw Rejections.Report(stateName, grainId, exception, hasEvents: joint is not null, needsCompression);
        }

        grainState.RecordExists = true;
        Rejections.WarnIfNearLimit(stateName, grainId, "as stored", value.StoredBytes, StateSize.LimitOf(doozer));
        if (MayCompress(etag.Encrypts))
        {
            Rejections.WarnIfNearLimit(stateName, grainId, "before compression", plain.Length, ValueCodec.MaxBytes);
        }
    }

    // The values must be those of the serialized state, so nothing may be awaited before this call.
    private FencePart? CreateFencePart<T>(EtagPart etag, IGrainState<T> grainState)
    {
        var grainId = etag.State.Grain!.Value;
        List<(UniqueKey, string?)>? values = null;
        foreach (var key in UniqueKeys)
        {
            if (key.Covers(grainId, etag.State.Name!))
            {
                values ??= [];
                values.Add((key, key.ValueOf(grainState.State)));
            }
        }

        if (values is null)
        {
            return null;
        }

        var activation = Joint.Caller?.GrainId == grainId ? Joint.Caller : null;
        return new(doozer, etag, grainState, values, activation);
    }

    private void RememberKeys<T>(string stateName, GrainId grainId, IGrainState<T> grainState, Revision revision)
    {
        foreach (var key in UniqueKeys)
        {
            if (key.Covers(grainId, stateName))
            {
                key.RememberRead(grainState, revision, grainState.State);
            }
        }
    }

    private T Deserialize<T>(string stateName, GrainId grainId, DoozerEntry file, out KnownState known)
    {
        try
        {
            var plain = Codec.Decode(file.Path, file.Value, out var encoding);
            known = new(plain.Span, encoding);
            return Deserialize<T>(plain);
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
                isSecret: Encrypt == true || ValueCodec.IsEncrypted(file.Value.Span),
                $"The state '{stateName}' of grain {grainId} cannot be read from {file.Path} at revision {file.Revision}",
                "If a class was renamed or moved, map its stored name with a SerializationBinder, as 'Change a state class' in "
                    + "the providers reference shows; [Alias] does not apply to JSON. Otherwise, check that the classes match "
                    + $"the value and have [GenerateSerializer]. If the value is damaged, {StateRepair.Describe(file)}.");
        }
    }

    private ReadOnlyMemory<byte> Serialize<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        ReadOnlyMemory<byte> plain;
        try
        {
            plain = serializer.SerializeToBytes(grainState.State);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            throw Report(exception, "it cannot be serialized", "Change the state's classes or the storage's serializer.");
        }

        // Orleans' JSON serializer writes classes that it refuses to read.
        if (grainState.State?.GetType() is { } type && (ReadsBackEveryWrite || !_readableTypes.ContainsKey(type)))
        {
            try
            {
                serializer.Deserialize<T>(plain);
            }
            catch (Exception exception) when (exception is not OutOfMemoryException)
            {
                throw Report(
                    exception,
                    "it could not be read again",
                    $"Give {type} and the classes that it contains [GenerateSerializer], or change the storage's serializer.");
            }

            _readableTypes.TryAdd(type, true);
        }

        return plain;

        OrleansException Report(Exception cause, string reason, string remedy) => ReportSerializerFailure(
            grainId,
            cause,
            isSecret: (Encrypt ?? IssuedEtags.Describe(grainState).IsEncrypted) != false,
            $"The state '{stateName}' of grain {grainId} was not written, because {reason}",
            remedy);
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
