using System.Runtime.CompilerServices;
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
    private const int ScanPageFiles = 500;

    private readonly StateTombstones _tombstones = new(doozer, $"cleared state in {files.Root}", time);

    public JointStates Joint { get; init; } = new(accessor: null);

    /// <summary>Gets the reporter of the states that exceed a limit or that the serializer rejects.</summary>
    public RejectedStates Rejections { get; init; } = new("", NullLogger.Instance, time);

    /// <summary>Gets the serializer of Orleans' messages, which decides whether an exception can reach a caller.</summary>
    public Serializer? Messages { get; init; }

    public ValueCodec Codec { get; init; } = ValueCodec.Create();

    public bool Compress { get; init; }

    /// <summary>Gets whether a state stays plain if compression would probably take much time and save little.</summary>
    public bool SkipsDenseStates { get; init; }

    public bool Encrypt { get; init; }

    public IDoozer Doozer => doozer;

    public StateFiles Files => files;

    /// <inheritdoc cref="StateFiles.ListAsync"/>
    public IAsyncEnumerable<StoredState> ListAsync(CancellationToken cancellationToken) =>
        files.ListAsync(doozer, Codec, cancellationToken);

    public async Task<bool> MayHaveStatesAsync(string grainPrefix)
    {
        var read = DoozerRead.Linearizable;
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

    public async IAsyncEnumerable<T> ScanAsync<T>(
        string grainPrefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var glob in files.GlobsOf(grainPrefix))
        {
            await foreach (var file in ReadPagesAsync(glob, cancellationToken).ConfigureAwait(false))
            {
                if (!OrleansFiles.IsLeftByClear(file.Path, file.Value.Span)
                    && serializer.Deserialize<T>(Codec.Decode(file.Path, file.Value)) is { } state)
                {
                    yield return state;
                }
            }
        }
    }

    /// <summary>Decides whether to compress a serialized state. A large one may fit only in that form, however dense it is.</summary>
    public bool ShouldCompress(ReadOnlySpan<byte> plain)
    {
        var maySkip = SkipsDenseStates && plain.Length <= StateSize.LimitOf(doozer) / 2;
        return Compress && !(maySkip && Gzip.SeemsDense(plain));
    }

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
            grainState.ETag = file is null ? null : new StateEtag(file.Revision, IsCleared: true).ToString();
            grainState.RecordExists = false;
        }
        else
        {
            grainState.State = Deserialize<T>(stateName, grainId, file, out var known) ?? New<T>();
            IssuedEtags.IssueAfterRead(grainState, file.Revision, known);
            grainState.RecordExists = true;
        }

        Joint.Find(caller, grainId, stateName)?.OnReplaced();
    }

    public async Task WriteStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var path = files.Of(grainId, stateName);
        var value = Serialize(stateName, grainId, path, grainState.State, out var known);
        var names = CreateNameRecord(stateName, grainId, path);
        var hasNameRecord = false;

        // Nothing may be awaited between the serialization and this call, or the changes would not match the state.
        var joint = Joint.Find(Joint.Caller, grainId, stateName)?.BeginWrite();
        if (joint is not null)
        {
            // The token belongs to a plain write, whose caller must not cancel the commits of others.
            cancellationToken = CancellationToken.None;
        }

        try
        {
            await WriteAsync().ConfigureAwait(false);
        }
        catch (Exception exception) when (joint is not null)
        {
            joint.OnFailed(exception);
            throw;
        }

        grainState.RecordExists = true;
        Rejections.WarnIfNearLimit(stateName, grainId, "as stored", value.Length, StateSize.LimitOf(doozer));
        if (Compress)
        {
            Rejections.WarnIfNearLimit(stateName, grainId, "before compression", known.Length, ValueCodec.MaxBytes);
        }

        async Task WriteAsync()
        {
            try
            {
                var revision = await new StateWriter(doozer, Codec)
                    .WriteAsync(new(path, grainId, stateName), grainState, WriteAtAsync, cancellationToken).ConfigureAwait(false);
                IssuedEtags.IssueAfterWrite(grainState, revision, known, hasNameRecord);
            }
            catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded && joint is not null)
            {
                throw Rejections.Report(
                    grainId,
                    $"The state '{stateName}' of grain {grainId} and its events were not written: {exception.Message}.",
                    exception);
            }
            catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded)
            {
                throw Rejections.Report(stateName, grainId, exception);
            }
        }

        Task<TransactionResult> WriteAtAsync(Revision expected)
        {
            var isRecorded = names is not null && IssuedEtags.HasNameRecord(grainState, expected);
            return CommitAsync(isRecorded ? null : names, record =>
            {
                hasNameRecord = isRecorded || record is not null;
                var transaction = CreateTransaction(path, expected, value, record);
                return joint?.CommitAsync(doozer, transaction, cancellationToken)
                    ?? doozer.CommitAsync(transaction, null, cancellationToken);
            });
        }
    }

    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        var path = files.Of(grainId, stateName);
        var names = CreateNameRecord(stateName, grainId, path);
        var caller = Joint.Caller;
        var revision = await new StateWriter(doozer, Codec).WriteAsync(
            new(path, grainId, stateName),
            grainState,
            expected => CommitAsync(names, record => _tombstones.ClearAsync(path, expected, record, cancellationToken)),
            cancellationToken).ConfigureAwait(false);
        grainState.ETag = new StateEtag(revision, IsCleared: true).ToString();
        grainState.State = New<T>();
        grainState.RecordExists = false;
        Joint.Find(caller, grainId, stateName)?.OnReplaced();
    }

    /// <summary>Makes a change together with the name record, or without it if only the record is in the way.</summary>
    private static async Task<TransactionResult> CommitAsync(NameRecord? names, Func<NameRecord?, Task<TransactionResult>> commit)
    {
        try
        {
            return await commit(names).ConfigureAwait(false);
        }
        catch (DoozerException exception)
            when (names is not null && (exception.LacksRoom || exception.Code == DoozerErrorCode.AccessDenied))
        {
            // The state may fit only without the record, or an access token may cover only its path. A listing reports the gap.
            return await commit(null).ConfigureAwait(false);
        }
    }

    private static DoozerTransaction CreateTransaction(
        string path, Revision expected, ReadOnlyMemory<byte> value, NameRecord? names)
    {
        DoozerCompare[] conditions = [new(path, CompareKind.At, expected)];
        var state = new DoozerWrite(WriteKind.Set, path, value);
        if (names is null)
        {
            return new(conditions, [state], []);
        }

        // The state comes last, because its ETag is the revision of the transaction's last change.
        return new(conditions, [new(WriteKind.Set, names.Path, names.Value), state], []);
    }

    // A walk needs the history of its first revision, which a long scan outlasts.
    private async IAsyncEnumerable<DoozerEntry> ReadPagesAsync(
        string glob, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? after = null;
        DoozerPage page;
        do
        {
            page = await doozer.ReadPageAsync(glob, after, ScanPageFiles, default, cancellationToken).ConfigureAwait(false);
            foreach (var file in page.Entries)
            {
                after = file.Path;
                yield return file;
            }
        }
        while (page.HasMore);
    }

    private NameRecord? CreateNameRecord(string stateName, GrainId grainId, string path)
    {
        if (OrleansFiles.FindNameRecord(path) is not { } record)
        {
            return null;
        }

        return new(record, Codec.Encode(record, NameRecord.Format(grainId, stateName), compress: false, Encrypt));
    }

    private T? Deserialize<T>(string stateName, GrainId grainId, DoozerEntry file, out KnownState known)
    {
        try
        {
            var plain = Codec.Decode(file.Path, file.Value, out var encoding);
            known = new(plain.Span, encoding);
            return serializer.Deserialize<T>(plain);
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

    private ReadOnlyMemory<byte> Serialize<T>(string stateName, GrainId grainId, string path, T state, out KnownState known)
    {
        try
        {
            var plain = serializer.SerializeToBytes(state);
            var value = Codec.Encode(path, plain, ShouldCompress(plain.Span), Encrypt, out var encoding);
            known = new(plain.Span, encoding);
            return value;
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
