using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>
/// Requires that a state's file still has the state that an ETag stands for, in whichever encoding. It is the first part of a
/// write, and decides for the others which revision they replace, and whether they encrypt.
/// </summary>
/// <param name="doozer">The store.</param>
/// <param name="codec">The storage's codec.</param>
/// <param name="state">The state and its file.</param>
/// <param name="held">The caller's ETag.</param>
/// <param name="encrypts">Whether changes are encrypted, or null to encrypt those that replace an encrypted state.</param>
internal sealed class EtagPart(IDoozer doozer, ValueCodec codec, StoredState state, HeldEtag held, bool? encrypts) : WritePart
{
    // One run of 'doozer encrypt' rewrites an unchanged file once.
    private const int MaxReencodings = 4;

    private StateEtag? _expected = StateEtag.Parse(held.Text);
    private KnownState? _known = held.Known;
    private bool? _encrypts = encrypts ?? held.IsEncrypted;
    private int _reencodings;

    public StoredState State => state;

    /// <summary>Gets the revision that the current attempt requires of the file.</summary>
    public Revision Expected => _expected!.Value.Revision;

    /// <summary>Gets whether that revision has a state, and not only a tombstone.</summary>
    public bool ReplacesState => _expected!.Value.HasState;

    /// <summary>Gets whether the current attempt encrypts.</summary>
    public bool Encrypts => _encrypts == true;

    /// <summary>Gets whether the caller wrote the expected revision, and had committed the name record by then.</summary>
    public bool HasNameRecord => held.NamedAt == Expected;

    public override async ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        if (_expected is null)
        {
            throw Conflict();
        }

        _encrypts ??= await doozer.GetAsync(state.Path, default, cancellationToken).ConfigureAwait(false) is { } file
            && ValueCodec.IsEncrypted(file.Value.Span);
        draft.Require(new(state.Path, CompareKind.At, Expected));
    }

    /// <exception cref="InconsistentStateException">The state has changed.</exception>
    public override async ValueTask<bool> RecoverFromConflictAsync(CancellationToken cancellationToken)
    {
        if (_expected is { IsCleared: true })
        {
            // The tombstone has expired, unless another activation overwrote it.
            _expected = new(Revision.Missing);
            return true;
        }

        if (_expected is not { HasState: true } || _reencodings == MaxReencodings)
        {
            throw Conflict();
        }

        var file = await doozer.GetAsync(state.Path, default, cancellationToken).ConfigureAwait(false);
        if (file is null || OrleansFiles.IsCleared(file.Path, file.Value.Span))
        {
            throw Conflict();
        }

        _known ??= await IdentifyReplacedAsync(file, cancellationToken).ConfigureAwait(false);
        var stored = Identify(file);
        if (!_known.Value.IsReencodedAs(stored, file.Author))
        {
            throw Conflict();
        }

        _reencodings++;
        _known = stored;
        _expected = new(file.Revision);
        _encrypts = encrypts ?? stored.IsEncrypted;
        return true;
    }

    private InconsistentStateException Conflict(string detail = "") => new(
        $"The {state} was not written: its ETag does not match. "
            + "Another activation or an operator changed or deleted it, or the store was restored or replaced. "
            + $"{detail}Orleans deactivates the grain, and the next call reloads the state.",
        storedEtag: null, currentEtag: held.Text);

    /// <summary>
    /// Identifies the value before a file's last change. Only that shows which state the ETag of a migrated grain stands for.
    /// </summary>
    private async Task<KnownState> IdentifyReplacedAsync(DoozerEntry file, CancellationToken cancellationToken)
    {
        DoozerEntry? replaced;
        try
        {
            var before = DoozerRead.At(new(file.Revision.Value - 1));
            replaced = await doozer.GetAsync(file.Path, before, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerTooLateException)
        {
            // The history no longer has that value, so a conflict is the safe assumption.
            throw Conflict();
        }

        if (replaced?.Revision != Expected)
        {
            throw Conflict();
        }

        return Identify(replaced);
    }

    private KnownState Identify(DoozerEntry file)
    {
        try
        {
            return new(codec.Decode(file.Path, file.Value, out var encoding).Span, encoding);
        }
        catch (ValueCodecException exception)
        {
            throw Conflict($"The stored state cannot be compared, because {exception.Message}. ");
        }
    }
}
