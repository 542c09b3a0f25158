using System.Globalization;

namespace Orleans.Doozer;

/// <summary>
/// Defines where a delayed batch waits, and the transaction that moves it to its queue. Its path is
/// <c>ROOT/delayed/DUE-QUEUE/NAME</c>, where DUE is the store's time in Unix milliseconds, so the paths are in the order of their
/// due times. Any other file in that directory is ignored.
/// </summary>
internal static class DelayedBatches
{
    public const string DirectoryName = "delayed";

    /// <summary>The most batches in one move. Each takes a condition, a deletion and an append.</summary>
    public const int MaxMoved = DoozerTransaction.MaxParts / 3;

    private const int DueDigits = 16;

    // The values of a transaction count against MaxValueBytes together. A larger batch gets a transaction of its own.
    private const int MaxMovedBytes = 64 << 10;

    /// <summary>Returns the directory to which a batch is appended. The time is rounded up, so that it is not early.</summary>
    public static string DirectoryOf(string root, int queue, DateTimeOffset due)
    {
        var dueMs = due.AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds();
        return string.Create(CultureInfo.InvariantCulture, $"{root}/{DirectoryName}/{dueMs:d16}-{queue}");
    }

    /// <summary>Returns a glob that matches at least a provider's delayed batches.</summary>
    public static string GlobOf(StreamFiles files) => $"{files.Delayed}/{new string('?', DueDigits)}-?/*";

    /// <summary>Returns the time in a name of the form <c>DUE-QUEUE</c>, or null for another name.</summary>
    public static DateTimeOffset? FindDue(ReadOnlySpan<char> name)
    {
        if (name is not [.. { Length: DueDigits } digits, '-', _] || digits.ContainsAnyExceptInRange('0', '9'))
        {
            return null;
        }

        var dueMs = long.Parse(digits, CultureInfo.InvariantCulture);
        return dueMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? DateTimeOffset.FromUnixTimeMilliseconds(dueMs) : null;
    }

    /// <summary>Determines, without allocating, whether a path has the depth and the directory of a delayed batch.</summary>
    public static bool Contains(string path) => StreamFiles.IsTwoBelow(path, $"/{DirectoryName}");

    /// <summary>Determines whether a file takes the room of delayed batches, as the pointer of a named one does too.</summary>
    public static bool TakesRoom(string path) => Contains(path) || TimeoutPointer.Contains(path);

    /// <summary>Returns the batch of a provider that is due first, or null if it has none.</summary>
    /// <param name="files">The provider.</param>
    /// <param name="findNextAsync">Returns the first path that matches a glob and follows a path, or null.</param>
    public static async Task<StreamPath?> FindFirstAsync(StreamFiles files, Func<string, string?, Task<string?>> findNextAsync)
    {
        string? after = null;
        while (await findNextAsync(GlobOf(files), after).ConfigureAwait(false) is { } path)
        {
            if (StreamPath.TryParse(path) is { } batch)
            {
                return batch;
            }

            after = path;
        }

        return null;
    }

    /// <summary>
    /// Returns the transactions that move the due ones of some files, in their order. Each requires its files unchanged, so a batch
    /// moves once however many silos try, and no key is needed, because values are moved as they are stored.
    /// </summary>
    public static IEnumerable<DoozerTransaction> PlanMoves(IEnumerable<DoozerEntry> files, DateTimeOffset now)
    {
        List<DoozerCompare> conditions = [];
        List<DoozerWrite> writes = [];
        var bytes = 0;
        foreach (var file in files)
        {
            if (StreamPath.TryParse(file.Path) is not { Due: { } due } batch || due > now)
            {
                continue;
            }

            if (conditions.Count == MaxMoved || (conditions.Count > 0 && bytes + file.Value.Length > MaxMovedBytes))
            {
                yield return new([.. conditions], [.. writes], []);
                conditions.Clear();
                writes.Clear();
                bytes = 0;
            }

            conditions.Add(new(file.Path, CompareKind.At, file.Revision));
            writes.Add(new(WriteKind.Delete, file.Path));
            writes.Add(new(WriteKind.Append, batch.Files.QueueOf(batch.Queue), file.Value));
            bytes += file.Value.Length;
        }

        if (conditions.Count > 0)
        {
            yield return new([.. conditions], [.. writes], []);
        }
    }

    /// <summary>
    /// Determines whether a transaction has the form of those from <see cref="PlanMoves"/>. Of several concurrent ones that delete
    /// a file, only one can succeed.
    /// </summary>
    public static bool IsMove(DoozerTransaction transaction)
    {
        if (transaction.Else is not [] || transaction.Then.Length != 2 * transaction.If.Length)
        {
            return false;
        }

        return transaction.If.Zip(transaction.Then.Chunk(2)).All(static pair =>
            pair is ({ Kind: CompareKind.At, Revision.IsFile: true }, [{ Kind: WriteKind.Delete }, { Kind: WriteKind.Append }])
            && pair.First.Path == pair.Second[0].Path
            && Contains(pair.First.Path)
            && StreamPath.IsQueued(DoozerWrite.AppendedPath(pair.Second[1].Path, default)));
    }
}
