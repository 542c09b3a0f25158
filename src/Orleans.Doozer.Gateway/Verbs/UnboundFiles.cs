using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Finds the ephemeral files that a transaction would make persistent, so that a client can warn about them.</summary>
internal static class UnboundFiles
{
    /// <summary>Returns the paths for one branch, or null if there are none.</summary>
    public static List<string>? Find(DoozerWrite[] writes, StoreView before)
    {
        List<string>? paths = null;
        foreach (var write in writes)
        {
            if (write is { Kind: WriteKind.Add, Lease.IsNone: true })
            {
                continue;
            }

            // Only the last write that sets a file's lease counts.
            paths?.Remove(write.Path);
            if (write is { Kind: WriteKind.Set, Lease.IsNone: true } && IsHeld(write.Path, before))
            {
                paths ??= [];
                paths.Add(write.Path);
            }
        }

        return paths;
    }

    private static bool IsHeld(string path, StoreView view) =>
        DoozerPath.IsValid(path) && !view.LeaseOf(path).IsNone && !OrleansFiles.IsLeftByClear(path, view.Get(path).Value.Span);
}
