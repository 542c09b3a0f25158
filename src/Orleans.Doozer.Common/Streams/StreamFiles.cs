using System.Globalization;

namespace Orleans.Doozer;

/// <summary>
/// Defines the paths of a provider: <c>/orleans-stream/SERVICE/PROVIDER/QUEUE/NAME</c> for a queued batch, and
/// <c>/orleans-stream/SERVICE/PROVIDER/failed/QUEUE/NAME</c> for a failed one. The other files lie deeper or higher, so that the
/// globs of those two do not match them.
/// </summary>
internal sealed class StreamFiles
{
    /// <summary>The number of queues. It is fixed, because another number would strand files and reorder streams.</summary>
    public const int QueueCount = 8;

    /// <summary>The key in the <see cref="RequestContext"/> under which a handler has the path of its batch.</summary>
    public const string HandledBatchKey = "DoozerBatch";

    private const string MarksName = "applied";
    private const string ListName = "handled";
    private const string RoomName = "room";

    public StreamFiles(string serviceId, string provider)
        : this($"{OrleansFiles.Streams}/{DoozerPath.Escape(serviceId)}/{DoozerPath.Escape(provider)}")
    {
    }

    private StreamFiles(string root) => Root = root;

    public string Root { get; }

    public string Service => field ??= DoozerPath.Unescape(Root.Split('/')[^2]);

    public string Provider => field ??= DoozerPath.Unescape(Root.Split('/')[^1]);

    public string Failed => $"{Root}/failed";

    public string Reasons => $"{Failed}/reasons";

    public string Blocked => $"{Root}/blocked";

    /// <summary>Gets the directory of the <see cref="DelayedBatches"/>.</summary>
    public string Delayed => $"{Root}/{DelayedBatches.DirectoryName}";

    public string Marks => $"{Root}/{MarksName}";

    /// <summary>Gets the glob of the paths from <see cref="RoomRecordOf"/>.</summary>
    public string RoomRecords => $"{Blocked}/*/*/{RoomName}";

    public string Subscribers => $"{Root}/subscribers";

    public string EncryptionMarker => field ??= $"{Root}/encrypted";

    /// <summary>Returns the paths of the provider that has a directory.</summary>
    public static StreamFiles At(string root) => new(root);

    /// <summary>Returns the grain class of a path from <see cref="SubscriberOf"/>.</summary>
    public static GrainType ClassOf(string subscriber) => GrainType.Create(DoozerPath.Unescape(subscriber.Split('/')[^2]));

    /// <summary>Returns the queued file of a path <c>ROOT/applied/QUEUE/NAME/STATE</c>, or null for another path.</summary>
    public static string? FindMarkedBatch(string path)
    {
        if (DoozerPath.IsAtOrBelow(path, OrleansFiles.Streams)
            && path.Split('/') is [_, _, var service, var provider, MarksName, var queue, var name, _])
        {
            return $"{OrleansFiles.Streams}/{service}/{provider}/{queue}/{name}";
        }

        return null;
    }

    /// <summary>Returns the queued file of a path from <see cref="HandledListOf"/>, or null for another path.</summary>
    public static string? FindListedBatch(string path) =>
        path.EndsWith($"/{ListName}", StringComparison.Ordinal) ? FindMarkedBatch(path) : null;

    /// <summary>Determines, without allocating, whether a path has the form <c>ROOT/DIRECTORY/*/*</c>.</summary>
    /// <param name="path">The path.</param>
    /// <param name="directory">The directory's name, after a slash.</param>
    public static bool IsTwoBelow(string path, string directory)
    {
        if (!DoozerPath.IsAtOrBelow(path, OrleansFiles.Streams) || path.AsSpan().Count('/') != 6)
        {
            return false;
        }

        var parent = path.AsSpan(0, path.LastIndexOf('/'));
        return parent[..parent.LastIndexOf('/')].EndsWith(directory, StringComparison.Ordinal);
    }

    /// <summary>Returns the revision at which a batch was appended, which is its name, or null for another name.</summary>
    public static Revision? FindPublication(string batch)
    {
        var name = batch.AsSpan(batch.LastIndexOf('/') + 1);
        return long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) ? new(revision) : null;
    }

    /// <summary>Determines whether a batch's file was written after its publication, as by a retry or a restore.</summary>
    public static bool IsRewritten(string batch, Revision revision) => FindPublication(batch) != revision;

    public string QueueOf(int queue) => $"{Root}/{queue}";

    public string FailedOf(int queue) => $"{Failed}/{queue}";

    /// <summary>Returns the path to which a queued file moves if it fails.</summary>
    public string FailedPathOf(string queued) => Failed + queued[Root.Length..];

    /// <summary>Returns the directory to which the records of a queued file's failures are appended.</summary>
    public string ReasonsOf(string queued) => Reasons + queued[Root.Length..];

    /// <summary>Returns the directory to which a record is appended while a queued file blocks its stream.</summary>
    public string BlockagesOf(string queued) => Blocked + queued[Root.Length..];

    /// <summary>Returns the path of the record of a queued file that waits for room.</summary>
    public string RoomRecordOf(string queued) => $"{BlockagesOf(queued)}/{RoomName}";

    /// <summary>
    /// Returns the directory of a queued file's marks, which stays the same while the file is in <c>failed</c>.
    /// </summary>
    public string MarksOf(string queued) => Marks + queued[Root.Length..];

    /// <summary>Returns the path of the list of the subscribers that had finished a queued file when it failed.</summary>
    public string HandledListOf(string queued) => $"{MarksOf(queued)}/{ListName}";

    /// <summary>Returns the failed file that a record describes.</summary>
    public string FailedPathOfRecord(string record) => Failed + DoozerPath.Parent(record)[Reasons.Length..];

    /// <summary>Returns the path that records an implicit subscription. Its pattern can be too long for a name.</summary>
    public string SubscriberOf(GrainType type, string pattern) =>
        $"{Subscribers}/{DoozerPath.Escape($"{type}")}/{StableHash.ComputeHash(pattern):x8}";
}
