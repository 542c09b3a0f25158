using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>The files that a read of an earlier revision must omit, because they have been deleted and purged since.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ErasedFiles
{
    private static readonly ErasedFiles None = new([]);

    private readonly List<string> _paths;

    private ErasedFiles(List<string> paths) => _paths = paths;

    /// <summary>Finds the files. Call it before getting the state, because a purge is forgotten with its history.</summary>
    /// <exception cref="DoozerTooLateException">The read needs a purged value, or may not omit a file.</exception>
    public static ErasedFiles Find(History history, ReadScope scope, Revision revision)
    {
        ArgumentNullException.ThrowIfNull(history);
        if (history.FindLastPurged(scope, revision.Next) is not { } last)
        {
            return None;
        }

        if (!scope.OmitsErased)
        {
            throw TooLate(scope, revision, last);
        }

        List<string> erased = [];
        foreach (var newestFirst in history.PurgedRecords(scope, revision.Next).GroupBy(static record => record.Path))
        {
            if (!newestFirst.Last().Previous.Exists)
            {
                // The file was created after the revision.
                continue;
            }

            if (newestFirst.First().Kind == DoozerEventKind.Delete)
            {
                erased.Add(newestFirst.Key);
            }
            else if (scope.NeedsValues || newestFirst.Key == scope.Path)
            {
                // The file has outlived its purge, so omitting it would report a deletion that never happened.
                throw TooLate(scope, revision, last);
            }
        }

        return new(erased);
    }

    /// <summary>Returns the revision's state without the files.</summary>
    public StoreView RemoveFrom(StoreView view) => _paths.Aggregate(view, static (rest, path) => rest.Replace(path, default));

    private static DoozerTooLateException TooLate(ReadScope scope, Revision revision, Revision usable) =>
        new($"cannot read {scope.Path} at revision {revision}, because old values were purged; "
            + $"use revision {usable} or a later one");
}
