namespace Orleans.Doozer;

/// <summary>Commits the parts of a write in one transaction, and repeats it while a part can remove the cause of its failure.</summary>
/// <remarks>
/// A result does not name the false condition, so the parts are asked from the last to the first. The first part can then take a
/// failure that no other has claimed for its own, without a further read.
/// </remarks>
internal static class WriteLoop
{
    /// <returns>The last result, which is unsuccessful if no part has recovered from it or thrown.</returns>
    public static async Task<TransactionResult> CommitAsync(
        IDoozer doozer, List<WritePart> parts, CancellationToken cancellationToken)
    {
        while (true)
        {
            TransactionResult result;
            using (var draft = new WriteDraft())
            {
                foreach (var part in parts)
                {
                    await part.PrepareAsync(draft, cancellationToken).ConfigureAwait(false);
                }

                try
                {
                    result = await doozer.CommitAsync(draft.ToTransaction(), null, cancellationToken).ConfigureAwait(false);
                }
                catch (DoozerException refusal)
                {
                    if (!RecoverFromRefusal(parts, refusal))
                    {
                        throw;
                    }

                    continue;
                }
            }

            if (result.Succeeded)
            {
                foreach (var part in parts)
                {
                    part.OnCommitted(result.Revision);
                }

                return result;
            }

            if (!await RecoverFromConflictAsync(parts, cancellationToken).ConfigureAwait(false))
            {
                return result;
            }
        }
    }

    private static bool RecoverFromRefusal(List<WritePart> parts, DoozerException refusal)
    {
        for (var index = parts.Count - 1; index >= 0; index--)
        {
            if (parts[index].RecoverFromRefusal(refusal))
            {
                return true;
            }
        }

        return false;
    }

    private static async Task<bool> RecoverFromConflictAsync(List<WritePart> parts, CancellationToken cancellationToken)
    {
        for (var index = parts.Count - 1; index >= 0; index--)
        {
            if (await parts[index].RecoverFromConflictAsync(cancellationToken).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }
}
