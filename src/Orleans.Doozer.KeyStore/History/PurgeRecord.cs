using System.Text;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Conceals the path that a purge writes to <see cref="ControlPaths.PurgedVersions"/>. The log, the state and its checksum keep
/// the path, so this needs no store format, and every route by which a value reaches a reader must pass through here.
/// </summary>
internal static class PurgeRecord
{
    /// <summary>Returns a file as readers may see it.</summary>
    public static StoredFile Conceal(string path, StoredFile file)
    {
        if (path != ControlPaths.PurgedVersions || FindPath(file) is not { } purged)
        {
            return file;
        }

        return new(Encoding.UTF8.GetBytes(PurgedPath.Hash(purged)), file.Revision, file.Lease, file.Stamp);
    }

    /// <summary>Returns a state as a backup may contain it.</summary>
    public static StoreView Conceal(StoreView view)
    {
        var file = view.Find(ControlPaths.PurgedVersions).File;
        if (FindPath(file) is null)
        {
            return view;
        }

        return view.Replace(ControlPaths.PurgedVersions, Conceal(ControlPaths.PurgedVersions, file));
    }

    /// <summary>Returns the path that a value of the file purges, or null if it purges nothing.</summary>
    public static string? FindPath(StoredFile file)
    {
        var path = Encoding.UTF8.GetString(file.Value.Span);
        return path != ControlPaths.NoPurge && DoozerPath.IsValid(path) ? path : null;
    }
}
