using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>Computes what a transaction adds to its author's usage. Either branch may run, so the larger one counts.</summary>
internal static class QuotaGrowth
{
    /// <summary>Returns the size of the written files, which bounds the growth in every state of the store.</summary>
    public static long Max(DoozerTransaction transaction) =>
        Math.Max(transaction.Then.Sum(SizeOf), transaction.Else.Sum(SizeOf));

    /// <summary>Returns the growth in one state of the store.</summary>
    public static long In(StoreView view, DoozerTransaction transaction, string author) =>
        Math.Max(In(view, transaction.Then, author), In(view, transaction.Else, author));

    /// <summary>Returns the size of the author's files that a transaction deletes if its conditions hold.</summary>
    public static long Freed(StoreView view, DoozerTransaction transaction, string author) => LastWrites(transaction.Then)
        .Where(static write => write.Kind == WriteKind.Delete)
        .Sum(write => OwnedSize(view, write.Path, author));

    /// <summary>
    /// Returns the part of <see cref="Freed"/> for the delayed and failed batches that a transaction requires to be unchanged. Of
    /// several concurrent transactions, only one can free each of them.
    /// </summary>
    public static long FreedByMove(StoreView view, DoozerTransaction transaction, string author)
    {
        if (transaction.Else is not [])
        {
            return 0;
        }

        return LastWrites(transaction.Then)
            .Where(static write => write.Kind == WriteKind.Delete && IsOutsideItsQueue(write.Path))
            .Where(write => Array.Exists(transaction.If, condition => RequiresUnchanged(condition, write.Path)))
            .Sum(write => OwnedSize(view, write.Path, author));

        bool RequiresUnchanged(DoozerCompare condition, string path) =>
            condition.Kind == CompareKind.At && condition.Path == path && condition.Revision == view.Stat(path).Revision;

        static bool IsOutsideItsQueue(string path) =>
            StreamPath.TryParse(path) is { IsRecord: false } and ({ IsFailed: true } or { Due: not null });
    }

    private static IEnumerable<DoozerWrite> LastWrites(DoozerWrite[] writes) => writes
        .Where(static write => write.Kind is WriteKind.Set or WriteKind.Add or WriteKind.Delete)
        .Reverse()
        .DistinctBy(static write => write.Path);

    private static long In(StoreView view, DoozerWrite[] writes, string author)
    {
        // A file that shrinks offsets no other, because concurrent transactions could all claim the same space.
        var appended = writes.Where(static write => write.Kind == WriteKind.Append).Sum(SizeOf);
        return appended + LastWrites(writes).Sum(write => Math.Max(0, SizeOf(write) - OwnedSize(view, write.Path, author)));
    }

    private static long OwnedSize(StoreView view, string path, string author) =>
        view.Stat(path) is { IsFile: true } file && file.Author == author ? TokenLimits.SizeOf(path, file.Length) : 0;

    private static long SizeOf(DoozerWrite write) => write.Kind switch
    {
        WriteKind.Set => TokenLimits.SizeOf(write.Path, write.Value.Length),
        WriteKind.Add => TokenLimits.SizeOf(write.Path, CounterFile.MaxBytes),
        WriteKind.Append => TokenLimits.SizeOf(DoozerWrite.AppendedPath(write.Path, default), write.Value.Length),
        _ => 0,
    };
}
