using System.ComponentModel;
using System.Globalization;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Keeps a leader with a large disk from filling the disks of a majority. A node publishes the files' share of its disk once
/// half of that is in use, and the leader admits only what a majority of the voters has room for.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DiskLimits
{
    /// <summary>The file below <c>/ctl/node/ID</c> with the node's share in bytes. An empty file sets no limit.</summary>
    public const string FileName = "disk-limit";

    /// <summary>
    /// The file below <c>/ctl/node/ID</c> that is not empty while the node has no room for a snapshot. A share of zero cannot
    /// express that, because an older leader would then leave no reserve for coordination.
    /// </summary>
    public const string NeedsSpaceFileName = "needs-disk-space";

    /// <summary>Determines whether a node has published that it has no room for a snapshot.</summary>
    public static bool NeedsSpace(StoreView view, NodeId node) =>
        !view.Get(ControlFiles.NodeFile(node, NeedsSpaceFileName)).Value.IsEmpty;

    /// <summary>Returns the share that a node has published, or null.</summary>
    public static long? Read(StoreView view, NodeId node)
    {
        var text = view.Get(ControlFiles.NodeFile(node, FileName)).Value.Span;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) && bytes > 0 ? bytes : null;
    }

    /// <summary>Returns the share to publish, or null for none. Small changes are ignored, because each uses a revision.</summary>
    public static long? Choose(CapacityShare share, long? published)
    {
        if (share == CapacityShare.Unlimited)
        {
            // A full disk has no share, and must not count as a large one.
            return published;
        }

        if (published is not { } bytes)
        {
            return share.UsedBytes >= share.ShareBytes / 2 ? share.ShareBytes : null;
        }

        if (share.UsedBytes < share.ShareBytes / 3)
        {
            return null;
        }

        return Math.Abs(share.ShareBytes - bytes) > bytes / 16 ? share.ShareBytes : bytes;
    }

    /// <summary>Returns the largest share that a leader and enough other voters for a majority can hold.</summary>
    /// <remarks>
    /// The leader applies its own share directly, so its file does not count. An unreachable voter keeps its share, but cannot
    /// stand in for one whose disk the next writes would fill.
    /// </remarks>
    public static DiskLimit OfMajority(StoreView view, NodeId leader, params string[] unreachable)
    {
        var voters = ControlFiles.Voters(view);
        var others = voters.Where(voter => voter != leader && !ControlFiles.IsDiskBad(view, voter)).ToList();
        var share = others.Select(voter => Read(view, voter) ?? long.MaxValue)
            .OrderDescending().Take(voters.Count / 2).LastOrDefault(long.MaxValue);
        var needsSpace = others.Where(voter => !unreachable.Contains(voter.Value)).Select(voter => NeedsSpace(view, voter))
            .Order().Take(voters.Count / 2).Contains(true);
        return new(share, needsSpace);
    }
}

/// <summary>The limit that another voter's disk sets for a leader.</summary>
/// <param name="ShareBytes">The files' share of that disk.</param>
/// <param name="NeedsDiskSpace">Whether that disk has no room for a snapshot.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DiskLimit(long ShareBytes, bool NeedsDiskSpace)
{
    /// <summary>Gets the limit that restricts nothing.</summary>
    public static DiskLimit None { get; } = new(long.MaxValue, NeedsDiskSpace: false);
}
