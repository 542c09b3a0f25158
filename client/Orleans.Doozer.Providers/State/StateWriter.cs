using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>Changes a state's file only if it still has the state that an ETag stands for, in whichever encoding.</summary>
/// <param name="doozer">The store.</param>
/// <param name="codec">The storage's codec.</param>
/// <param name="encrypts">Whether changes are encrypted, or null to encrypt those that replace an encrypted state.</param>
internal sealed class StateWriter(IDoozer doozer, ValueCodec codec, bool? encrypts)
{
    // One run of 'doozer encrypt' rewrites an unchanged file once.
    private const int MaxReencodings = 4;

    /// <summary>Makes a conditional write, and repeats it if only the file's encoding has changed.</summary>
    /// <param name="state">The state and its file.</param>
    /// <param name="holder">Has the caller's ETag.</param>
    /// <param name="write">Commits the change if the file is at a revision, and encrypts it if asked to.</param>
    /// <param name="cancellationToken">Cancels the read after a conflict.</param>
    /// <returns>The revision of the change.</returns>
    /// <exception cref="InconsistentStateException">The state has changed.</exception>
    public async Task<Revision> WriteAsync<T>(
        StoredState state, IGrainState<T> holder, Func<Revision, bool, Task<TransactionResult>> write,
        CancellationToken cancellationToken)
    {
        var etag = holder.ETag;
        var known = IssuedEtags.Find(holder);
        if (StateEtag.Parse(etag) is not { } expected)
        {
            throw Conflict(state, etag);
        }

        var encrypt = encrypts ?? IssuedEtags.IsEncrypted(holder)
            ?? await IsEncryptedAsync(state.Path, cancellationToken).ConfigureAwait(false);
        var written = await write(expected.Revision, encrypt).ConfigureAwait(false);
        if (!written.Succeeded && expected.IsCleared)
        {
            // The tombstone has expired, unless another activation overwrote it.
            written = await write(Revision.Missing, encrypt).ConfigureAwait(false);
        }

        for (var attempt = 0; !written.Succeeded; attempt++)
        {
            if (!expected.HasState || attempt == MaxReencodings)
            {
                throw Conflict(state, etag);
            }

            var file = await doozer.GetAsync(state.Path, default, cancellationToken).ConfigureAwait(false);
            if (file is null || OrleansFiles.IsCleared(file.Path, file.Value.Span))
            {
                throw Conflict(state, etag);
            }

            if (known is null)
            {
                var replaced = await FindReplacedAsync(file, cancellationToken).ConfigureAwait(false);
                if (replaced?.Revision != expected.Revision)
                {
                    throw Conflict(state, etag);
                }

                known = Identify(state, etag, replaced);
            }

            var stored = Identify(state, etag, file);
            if (!known.Value.IsReencodedAs(stored, file.Author))
            {
                throw Conflict(state, etag);
            }

            known = stored;
            written = await write(file.Revision, encrypts ?? stored.IsEncrypted).ConfigureAwait(false);
        }

        return written.Revision;
    }

    private static InconsistentStateException Conflict(StoredState state, string? etag, string detail = "") => new(
        $"The state '{state.Name}' of grain {state.Grain} was not written: its ETag does not match. "
            + "Another activation or an operator changed or deleted it, or the store was restored or replaced. "
            + $"{detail}Orleans deactivates the grain, and the next call reloads the state.",
        storedEtag: null, currentEtag: etag);

    private async Task<bool> IsEncryptedAsync(string path, CancellationToken cancellationToken) =>
        await doozer.GetAsync(path, default, cancellationToken).ConfigureAwait(false) is { } file
        && ValueCodec.IsEncrypted(file.Value.Span);

    /// <summary>
    /// Returns the value before a file's last change, if the history still has it. Only that shows which state the ETag of a
    /// migrated grain stands for.
    /// </summary>
    private async Task<DoozerEntry?> FindReplacedAsync(DoozerEntry file, CancellationToken cancellationToken)
    {
        try
        {
            var before = DoozerRead.At(new(file.Revision.Value - 1));
            return await doozer.GetAsync(file.Path, before, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerTooLateException)
        {
            // The caller reports a conflict, which is the safe assumption.
            return null;
        }
    }

    private KnownState Identify(StoredState state, string? etag, DoozerEntry file)
    {
        try
        {
            return new(codec.Decode(file.Path, file.Value, out var encoding).Span, encoding);
        }
        catch (ValueCodecException exception)
        {
            throw Conflict(state, etag, $"The stored state cannot be compared, because {exception.Message}. ");
        }
    }
}
