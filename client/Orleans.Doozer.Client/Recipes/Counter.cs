namespace Orleans.Doozer;

/// <summary>
/// Implements a counter that many processes can update. The store adds atomically, so callers do not conflict. In a full store,
/// or through a wrapper of the client, the counter uses compare-and-set instead.
/// </summary>
/// <param name="doozer">The store.</param>
/// <param name="path">The counter's file.</param>
public sealed class Counter(IDoozer doozer, string path)
{
    /// <summary>Adds to the counter atomically.</summary>
    /// <returns>The new value.</returns>
    /// <exception cref="FormatException">The file does not contain a number.</exception>
    /// <exception cref="OverflowException">The sum has more than 64 bits.</exception>
    /// <exception cref="DoozerOutcomeUnknownException">The number may have been added.</exception>
    public async Task<long> AddAsync(long number, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (doozer is DoozerClient)
        {
            try
            {
                var addition = new DoozerTransaction([], [new(WriteKind.Add, path, CounterFile.Format(number))], []);
                var added = await doozer.CommitAsync(addition, [path], cancellationToken).ConfigureAwait(false);
                return CounterFile.Parse(added.Found[0].Value.Span);
            }
            catch (DoozerTooLateException exception)
            {
                // Any other exception would tell the caller that it may add again.
                throw new DoozerOutcomeUnknownException($"the new value of the counter {path} is unknown: {exception.Message}");
            }
            catch (DoozerException exception) when (exception.LacksRoom
                || exception.Code is DoozerErrorCode.BadCounter or DoozerErrorCode.UnknownVerb)
            {
                // Nothing was added. Compare-and-set reports the exact error, and a quota charges it the sum's exact length.
            }
        }

        return await CompareAndSetAsync(number, cancellationToken).ConfigureAwait(false);
    }

    private async Task<long> CompareAndSetAsync(long number, CancellationToken cancellationToken)
    {
        while (true)
        {
            var file = await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
            var current = file is null ? 0 : CounterFile.Parse(file.Value.Span);
            var next = checked(number + current);
            var changed = await doozer.If(path).IsAt(file?.Revision ?? Revision.Missing)
                .Set(path, CounterFile.Format(next))
                .CommitAsync(cancellationToken).ConfigureAwait(false);
            if (changed.Succeeded)
            {
                return next;
            }

            // Another process changed the counter first. Retry with its new value.
        }
    }
}
