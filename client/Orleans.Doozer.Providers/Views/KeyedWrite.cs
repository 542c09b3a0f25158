namespace Orleans.Doozer;

/// <summary>Writes a state that has unique keys, with the values that those had when it was serialized.</summary>
/// <param name="doozer">The store.</param>
/// <param name="state">The state and its file.</param>
/// <param name="holder">Has the caller's ETag.</param>
/// <param name="values">The keys and their values.</param>
/// <param name="activation">The activation that has the state in memory, if it is known.</param>
internal sealed class KeyedWrite(
    IDoozer doozer, StoredState state, object holder, List<(UniqueKey Key, string? Value)> values, IGrainContext? activation)
{
    // Each repetition follows another grain's successful write of the same fence.
    private const int MaxChecks = 100;

    /// <summary>Adds the writes and conditions of fences to a state's transaction, in which the state stays last.</summary>
    public static DoozerTransaction AddFences(DoozerTransaction transaction, IReadOnlyList<DoozerCompare> fences) => new(
        [.. transaction.If, .. fences],
        [.. fences.Select(static fence => new DoozerWrite(WriteKind.Set, fence.Path)), .. transaction.Then],
        []);

    /// <summary>Checks the keys and commits the state, and repeats both while only a fence fails the transaction.</summary>
    /// <param name="expected">The revision that the transaction requires of the state's file.</param>
    /// <param name="commit">Commits the state with some fences.</param>
    /// <param name="cancellationToken">Cancels the checks.</param>
    public async Task<TransactionResult> CommitAsync(
        Revision expected, Func<IReadOnlyList<DoozerCompare>, Task<TransactionResult>> commit, CancellationToken cancellationToken)
    {
        for (var checks = 0; checks < MaxChecks; checks++)
        {
            var fences = await CheckAsync(expected, cancellationToken).ConfigureAwait(false);
            var result = await commit(fences).ConfigureAwait(false);
            if (result.Succeeded)
            {
                values.ForEach(each => each.Key.Remember(holder, result.Revision, each.Value));
                return result;
            }

            if (!await fences.ToAsyncEnumerable().AnyAsync(HasMovedAsync, cancellationToken).ConfigureAwait(false))
            {
                return result;
            }
        }

        Deactivate();
        throw new DoozerUnavailableException(
            $"the state '{state.Name}' of grain {state.Grain} was not written, because other grains took unique keys during "
            + $"each of {MaxChecks} checks; try again later");
    }

    private async Task<List<DoozerCompare>> CheckAsync(Revision expected, CancellationToken cancellationToken)
    {
        var fences = new List<DoozerCompare>();
        try
        {
            foreach (var (key, value) in values)
            {
                if (value is null || !key.MayTake(holder, expected, value))
                {
                    continue;
                }

                var table = await key.View.CatchUpAsync(cancellationToken).ConfigureAwait(false);
                if (key.Decide(table, state, expected, value) is { } fence)
                {
                    fences.Add(fence);
                }
            }
        }
        catch
        {
            Deactivate();
            throw;
        }

        return fences;
    }

    // A grain that catches the refusal would otherwise keep serving the refused value, and save it with its next write.
    private void Deactivate() =>
        activation?.Deactivate(new(DeactivationReasonCode.ApplicationError, "A unique key has refused a write of its state."));

    private async ValueTask<bool> HasMovedAsync(DoozerCompare fence, CancellationToken cancellationToken) =>
        (await doozer.StatAsync(fence.Path, default, cancellationToken).ConfigureAwait(false)).Revision > fence.Revision;
}
