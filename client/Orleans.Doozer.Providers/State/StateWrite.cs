namespace Orleans.Doozer;

/// <summary>Serializes one state, runs its views' functions, and commits it with the other parts of its write.</summary>
/// <param name="storage">The storage.</param>
/// <param name="state">The state and its file.</param>
/// <param name="holder">Has the state in memory, and its ETag.</param>
/// <param name="checks">The state's views and unique keys, if it has any.</param>
/// <param name="joint">The further changes of a commit, if any.</param>
internal sealed class StateWrite<T>(
    DoozerGrainStorage storage, StoredState state, IGrainState<T> holder, List<StateCheck>? checks, IJointWrite? joint)
{
    private readonly HeldEtag _held = IssuedEtags.Describe(holder);
    private FencePart? _fences;
    private bool _isAdmitted;

    /// <summary>Gets whether the serializer, a view or a unique key has failed the write.</summary>
    public bool IsRefused => !_isAdmitted || _fences is { HasRefused: true };

    private GrainId Grain => state.Grain!.Value;

    private bool IsSecret => (storage.Encrypts ?? _held.IsEncrypted) != false;

    /// <summary>Writes the state as it is when this method is called.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        MemberNames.BeginState();
        var plain = storage.States.Serialize(state, holder.State, IsSecret);
        var keys = Check(plain);
        var classes = MemberNames.EndState();
        _isAdmitted = true;
        try
        {
            if (classes is not null)
            {
                await storage.CheckMembersAsync(state, classes, "was not written", cancellationToken).ConfigureAwait(false);
            }

            var etag = await storage.CreateEtagPartAsync(state, _held, cancellationToken).ConfigureAwait(false);
            await CommitAsync(etag, plain, keys, cancellationToken).ConfigureAwait(false);
        }
        catch (ValueCodecException exception)
        {
            throw storage.Rejections.Report(Grain, $"The {state} was not written: {exception.Message}.{DescribeRecord()}");
        }
    }

    /// <summary>Returns the values of the unique keys. They come from the bytes, which are all that a view ever sees.</summary>
    private List<(UniqueKey Key, string? Value)>? Check(ReadOnlyMemory<byte> plain)
    {
        if (checks is null && !storage.ReadsBackEveryWrite && storage.States.IsKnownToBeReadable(holder.State))
        {
            return null;
        }

        var copy = storage.States.ReadBack(state, holder.State, plain, IsSecret);
        if (checks is null)
        {
            return null;
        }

        return StateChecks.Evaluate(
            checks, state, copy, (cause, failure, remedy) => storage.States.Report(state, cause, IsSecret, failure, remedy));
    }

    private async Task CommitAsync(
        EtagPart etag, ReadOnlyMemory<byte> plain, List<(UniqueKey Key, string? Value)>? keys, CancellationToken cancellationToken)
    {
        var doozer = storage.Doozer;
        var value = new ValuePart(etag, storage.Codec, plain, storage.ShouldCompress);
        var names = new NameRecordPart(etag, storage.Codec);
        List<WritePart> parts = [etag, value, names];
        if (keys is [_, ..])
        {
            _fences = new(doozer, etag, holder, keys);
            parts.Add(_fences);
        }

        try
        {
            joint?.AddParts(parts);
            var written = await WriteLoop.CommitAsync(doozer, parts, cancellationToken).ConfigureAwait(false);
            joint?.OnCommitted();
            IssuedEtags.IssueAfterWrite(holder, written.Revision, value.Known, names.IsRecorded);
            holder.RecordExists = true;
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded)
        {
            // The store's error has the same code for a full store, where the setting is not the cause.
            var needsCompression = !storage.MayCompress(etag.Encrypts) && value.StoredBytes > StateSize.LimitOf(doozer) / 2;
            throw storage.Rejections.Report(state.Name!, Grain, exception, hasEvents: joint is not null, needsCompression);
        }

        storage.Rejections.WarnIfNearLimit(state.Name!, Grain, "as stored", value.StoredBytes, StateSize.LimitOf(doozer));
        if (storage.MayCompress(etag.Encrypts))
        {
            storage.Rejections.WarnIfNearLimit(state.Name!, Grain, "before compression", plain.Length, ValueCodec.MaxBytes);
        }
    }

    private string DescribeRecord() => storage.Encryption is { IsFollowed: true } record
        ? $" The storage encrypts, because {record.Path} records that an earlier silo did. To end that, set its Encrypt to false."
        : "";
}
