using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>Determines whether a transaction as a whole enlarges a store. Either branch may run, so both count.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NetGrowth
{
    /// <summary>Determines whether a transaction can raise <see cref="StoreView.SizeBytes"/>.</summary>
    public static bool EnlargesSize(StoreView view, DoozerTransaction transaction) =>
        IsPositive(transaction, write => SizeChange(view, write));

    /// <summary>Determines whether a transaction can raise the size of the files below a directory.</summary>
    public static bool EnlargesSize(StoreView view, DoozerTransaction transaction, string directory) =>
        IsPositive(transaction, write => DoozerPath.IsAtOrBelow(write.Path, directory) ? SizeChange(view, write) : 0);

    /// <summary>Sums the <paramref name="change"/> of the writes that determine the final state of each file.</summary>
    internal static bool IsPositive(DoozerTransaction transaction, Func<DoozerWrite, long> change) =>
        FinalWrites(transaction.Then).Sum(change) > 0 || FinalWrites(transaction.Else).Sum(change) > 0;

    private static IEnumerable<DoozerWrite> FinalWrites(DoozerWrite[] writes) => writes
        .Where(static write => write.Kind is not (WriteKind.Nop or WriteKind.Append))
        .Reverse()
        .DistinctBy(static write => write.Path)
        .Concat(writes.Where(static write => write.Kind == WriteKind.Append));

    private static long SizeChange(StoreView view, DoozerWrite write)
    {
        var file = view.Stat(write.Path);
        var before = file.IsFile ? write.Path.Length + file.Length : 0;
        return write.Kind switch
        {
            WriteKind.Delete => -before,
            WriteKind.Append => DoozerWrite.AppendedPath(write.Path, default).Length + write.Value.Length,

            // A counter can gain only a few digits.
            WriteKind.Add when file.IsFile => 0,
            _ => write.Path.Length + write.Value.Length - before,
        };
    }
}
