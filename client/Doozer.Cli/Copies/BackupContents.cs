using Orleans.Doozer.Operations.Backups;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Identifies what a backup has, and decides which other backups it makes unnecessary.</summary>
/// <param name="Cluster">The cluster's ID, or null if the backup records none. Every bootstrap draws a new ID.</param>
/// <param name="Stores">The names of the stores.</param>
internal sealed record BackupContents(string? Cluster, HashSet<string> Stores)
{
    /// <param name="clusters">The ID that the snapshot of each store records, by the store's name.</param>
    internal static BackupContents Of(Dictionary<string, string?> clusters)
    {
        string? cluster = clusters.Values.Distinct().ToList() is [{ Length: > 0 } only] ? only : null;
        return new(cluster, [.. clusters.Keys]);
    }

    /// <summary>Reads the beginning of each store in a file. Returns null if the file is unreadable, or is no backup.</summary>
    internal static BackupContents? TryRead(string path)
    {
        try
        {
            using FileStream backup = File.OpenRead(path);
            return Of(BackupArchive.Read(backup, static (_, snapshot, _) => BackupOrigin.Read(snapshot)));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Determines whether two backups are known to be of the same cluster.</summary>
    internal bool HasClusterOf(BackupContents other) => Cluster is not null && Cluster == other.Cluster;

    /// <summary>Describes why this backup must not replace a file, or returns null if it may.</summary>
    /// <param name="old">The file's contents, or null if it is no readable backup.</param>
    internal string? FindLoss(BackupContents? old)
    {
        if (old is null)
        {
            return "is not a readable backup";
        }

        if (old.Cluster is null)
        {
            return "is a backup that does not record its cluster";
        }

        if (!HasClusterOf(old))
        {
            return ServerError.Printable(
                $"is a backup of cluster {old.Cluster}, but this is cluster {Cluster ?? "(unknown)"}, which may lack that data");
        }

        if (!old.Stores.IsSubsetOf(Stores))
        {
            return $"has stores that this backup lacks ({string.Join(", ", old.Stores.Except(Stores))})";
        }

        return null;
    }
}
