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

    /// <summary>Gets the source of the calling activation, or null if no grain calls the storage.</summary>
    public IGrainContextAccessor? Callers { get; init; }

    /// <summary>Gets the record of the storage's encryption, or null if it keeps none.</summary>
    public EncryptionRecord? Encryption { get; init; }

    /// <summary>Gets the records of the members' names, or null if the serializer does not depend on those.</summary>
    public MemberNames? Members { get; init; }

    /// <summary>Gets the files that a clear deletes too, or null if the silo has no such feature.</summary>
    public IStateBelongings? Belongings { get; init; }

    /// <summary>Gets the reporter of the states that exceed a limit or that the serializer rejects.</summary>
    public RejectedStates Rejections { get; init; } = new("", NullLogger.Instance, time);

    /// <summary>Gets the serializer of Orleans' messages, which decides whether an exception can reach a caller.</summary>
    public Serializer? Messages { get; init; }

    public ValueCodec Codec { get; init; } = ValueCodec.Create();

    /// <inheritdoc cref="DoozerGrainStorageOptions.Compress"/>
    public bool? Compress { get; init; } = false;

    /// <inheritdoc cref="DoozerGrainStorageOptions.Encrypt"/>
    public bool? Encrypt { get; init; } = false;

    /// <summary>Gets <see cref="Encrypt"/>, or true if the storage follows the record of an earlier setting.</summary>
    public bool? Encrypts => Encryption is { IsFollowed: true } ? true : Encrypt;

    /// <summary>Gets whether every write is read back. The first of a type can lack the class that cannot be read.</summary>
    public bool ReadsBackEveryWrite { get; init; }

    public StateChecks Checks { get; } = new();

    public StateSerializer States => field ??= new(serializer, activators, Rejections, Messages);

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
    /// <param name="plain">The bytes.</param>
    /// <param name="classes">The classes to pass to <see cref="MemberNames.CheckAsync"/> before the state is used, or null.</param>
    public T Deserialize<T>(ReadOnlyMemory<byte> plain, out HashSet<Type>? classes)
    {
        MemberNames.BeginState();
        var state = States.Deserialize<T>(plain);
        classes = MemberNames.EndState();
        return state;
    }

    public UInt128? Hash(object? state) => States.Hash(state);

    public string PathOf(GrainId grain, string stateName) => files.Of(grain, stateName);

    public Task<GrainId?> FindGrainAsync(string statePath, CancellationToken cancellationToken) =>
        files.FindGrainAsync(doozer, Codec, statePath, cancellationToken);

    public GuardedState GetState(StateGuard guard, string stateName) => guard.GetState(this, stateName);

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
        var state = Locate(stateName, grainId);
        var guard = FindGuard(grainId);
        var refusals = guard?.Refusals ?? 0;
        if (guard is { IsPreparing: true })
        {
            guard.GetState(this, stateName).Hash = HashOf(grainState);
        }

        var file = await doozer.GetAsync(state.Path, default, cancellationToken).ConfigureAwait(false);
        if (file is null || OrleansFiles.IsCleared(file.Path, file.Value.Span))
        {
            grainState.State = States.New<T>();
            IssuedEtags.IssueAfterEmptyRead(grainState, file?.Revision);
            grainState.RecordExists = false;
        }
        else
        {
            var value = Decode<T>(state, file, out var known, out var classes);
            if (classes is not null)
            {
                await CheckMembersAsync(state, classes, "cannot be read", cancellationToken).ConfigureAwait(false);
            }

            if (Checks.Find(grainId, stateName) is { } checks)
            {
                StateChecks.RememberRead(checks, grainId, grainState, file.Revision, value);
            }

            grainState.State = value;
            IssuedEtags.IssueAfterRead(grainState, file.Revision, known);
            grainState.RecordExists = true;
        }

        ReportReplaced(guard, stateName, refusals);
    }

    public async Task WriteStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        ErasedActivation.RejectWrite(Callers?.GrainContext, grainId);
        var guard = FindGuard(grainId);
        var refusals = guard?.Refusals ?? 0;
        var checks = Checks.Find(grainId, stateName);
        var guarded = checks is null ? guard?.FindState(this, stateName) : guard?.GetState(this, stateName);

        // Nothing may be awaited between this call and the serialization, or the changes would not match the state.
        var joint = guarded?.Joint?.BeginWrite();
        var write = new StateWrite<T>(this, Locate(stateName, grainId), grainState, checks, joint);
        guard?.OnWriteStarted();
        try
        {
            // The token belongs to a plain write, whose caller must not cancel the commits of others.
            await write.RunAsync(joint is null ? cancellationToken : CancellationToken.None).ConfigureAwait(false);
            guarded?.OnStored(refusals);
        }
        catch (Exception exception) when (joint is not null)
        {
            joint.OnFailed(exception);
            throw;
        }
        catch (Exception) when (write.IsRefused && guard is not null)
        {
            // Only the serializer refuses a state without an entry, and it does so on the grain's scheduler.
            guarded ??= guard.GetState(this, stateName);
            guard.Refuse(guarded, AccessTo(stateName, grainId, grainState), blocksWrites: false);
            throw;
        }
        catch (Exception) when (write.IsRefused && Callers?.GrainContext is { } caller && caller.GrainId == grainId)
        {
            // Otherwise, the value that cannot be stored would fail the writes of all later calls.
            caller.DeactivateAfterFailure("Its state cannot be serialized.");
            throw;
        }
        finally
        {
            guard?.OnWriteEnded();
        }
    }

    public async Task ClearStateAsync<T>(
        string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        ErasedActivation.RejectWrite(Callers?.GrainContext, grainId);
        var state = Locate(stateName, grainId);
        var guard = FindGuard(grainId);
        var refusals = guard?.Refusals ?? 0;
        var etag = await CreateEtagPartAsync(state, IssuedEtags.Describe(grainState), cancellationToken).ConfigureAwait(false);
        List<WritePart> parts = [etag, _tombstones.CreatePart(state.Path, () => NameRecord.Create(state, Codec, etag.Encrypts))];
        if (Belongings is not null)
        {
            parts.Add(Belongings.CreateDeletion(doozer, state.Path));
        }

        var cleared = await WriteLoop.CommitAsync(doozer, parts, cancellationToken).ConfigureAwait(false);
        IssuedEtags.IssueAfterClear(grainState, cleared.Revision, etag.Encrypts);
        grainState.State = States.New<T>();
        grainState.RecordExists = false;
        ReportReplaced(guard, stateName, refusals);
    }

    /// <summary>Returns the first part of a write, once the storage knows whether it encrypts.</summary>
    public async ValueTask<EtagPart> CreateEtagPartAsync(StoredState state, HeldEtag held, CancellationToken cancellationToken)
    {
        if (Encryption is not null)
        {
            await Encryption.SynchronizeAsync(cancellationToken).ConfigureAwait(false);
        }

        return new(doozer, Codec, state, held, Encrypts);
    }

    /// <exception cref="OrleansException">A member of one of the classes has been renamed.</exception>
    public async Task CheckMembersAsync(
        StoredState state, HashSet<Type> classes, string failure, CancellationToken cancellationToken)
    {
        try
        {
            await Members!.CheckAsync(classes, cancellationToken).ConfigureAwait(false);
        }
        catch (RenamedMemberException renamed)
        {
            throw Rejections.Report(state.Grain!.Value, $"The {state} {failure}, because {renamed.Message}.");
        }
    }

    private StoredState Locate(string stateName, GrainId grain) => new(files.Of(grain, stateName), grain, stateName);

    // The guard belongs to the activation, because the workers of a stateless grain share an ID. An ambient value would not do:
    // Orleans merges queued writes, and runs them in the context of the first caller.
    private StateGuard? FindGuard(GrainId grain) =>
        Callers?.GrainContext is { } caller && caller.GrainId == grain ? StateGuard.Find(caller) : null;

    private StateAccess AccessTo<T>(string stateName, GrainId grain, IGrainState<T> holder) =>
        new(() => holder.State, cancellationToken => ReadStateAsync(stateName, grain, holder, cancellationToken));

    private Func<UInt128?> HashOf<T>(IGrainState<T> holder) => () => States.Hash(holder.State);

    // The first commit of a state can begin during its read, so the state is looked up only now.
    private void ReportReplaced(StateGuard? guard, string stateName, int refusals)
    {
        if (guard?.FindState(this, stateName) is { } guarded)
        {
            guarded.Joint?.OnReplaced();
            guarded.OnStored(refusals);
        }
    }

    private T Decode<T>(StoredState state, DoozerEntry file, out KnownState known, out HashSet<Type>? classes)
    {
        ReadOnlyMemory<byte> plain = default;
        try
        {
            plain = Codec.Decode(file.Path, file.Value, out var encoding);
            known = new(plain.Span, encoding);
            return Deserialize<T>(plain, out classes);
        }
        catch (ValueCodecException exception)
        {
            throw Rejections.Report(
                state.Grain!.Value, $"The {state} cannot be read at revision {file.Revision}: {exception.Message}.");
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            throw States.Report(
                state,
                exception,
                isSecret: Encrypts == true || ValueCodec.IsEncrypted(file.Value.Span),
                $"The {state} cannot be read from {file.Path} at revision {file.Revision}",
                $"{StateRepair.Describe(file, doozer.Store, States.IsDamaged(plain.Span))}.");
        }
    }
}
