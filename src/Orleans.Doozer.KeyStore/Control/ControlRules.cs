using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// What may be written below <c>/ctl</c>, so that a store always has a voter that exists. Judged in the log, no door leads around it. Whether a node
/// has joined only the nodes themselves can say: who copies the tree of another cluster copies its nodes too.
/// </summary>
internal static class ControlRules
{
    /// <summary>Whether a write could take away votes.</summary>
    public static bool IsVote(string path) => IsBelow(path, ControlFiles.VotersDirectory);

    /// <summary>Whether a file may be written or deleted.</summary>
    /// <param name="view">The state before, the earlier changes of the same transaction included.</param>
    /// <param name="write">What to do.</param>
    /// <param name="path">Where.</param>
    /// <param name="byNode">Whether a node does it of itself, and no client.</param>
    public static DoozerErrorCode Check(StoreView view, DoozerWrite write, string path, bool byNode)
    {
        if (!ControlFiles.Contains(path))
        {
            return DoozerErrorCode.None;
        }

        if (IsVote(path))
        {
            return write.Kind == WriteKind.Delete ? CheckDelete(view, path)
                : !write.Lease.IsNone ? DoozerErrorCode.VoteNeeded
                : write.Value.IsEmpty || IsMember(view, Encoding.UTF8.GetString(write.Value.Span)) ? DoozerErrorCode.None
                : DoozerErrorCode.NoMember;
        }

        // A file where the leases are, or a name of a node that is none of this cluster: a copied tree would bring both.
        if (path is ControlFiles.Name or ControlPaths.Leases
            || (IsBelow(path, ControlPaths.Addresses)
                && IsBelow(path, ControlPaths.AddressesOf(ControlFiles.Text(view, ControlFiles.Name)))))
        {
            return byNode || (write.Kind == WriteKind.Delete && path != ControlFiles.Name) ? DoozerErrorCode.None : DoozerErrorCode.Reserved;
        }

        return IsBelow(path, ControlPaths.Nodes) ? CheckNodeFile(view, write, path, byNode) : DoozerErrorCode.None;
    }

    /// <summary>Whether a transaction takes away the last vote.</summary>
    public static bool LeavesNoVoter(DoozerWrite[] writes, StoreView before, StoreView after) =>
        Array.Exists(writes, static write => IsVote(write.Path)) && ControlFiles.Voters(after).Count == 0 && ControlFiles.Voters(before).Count > 0;

    private static DoozerErrorCode CheckDelete(StoreView view, string path) =>
        view.Get(path).Value.IsEmpty ? DoozerErrorCode.None : DoozerErrorCode.VoteNeeded;

    private static DoozerErrorCode CheckNodeFile(StoreView view, DoozerWrite write, string path, bool byNode)
    {
        var name = path[(ControlPaths.Nodes.Length + 1)..];
        var node = name.Split('/')[0];
        var isAddress = name == $"{node}/{NodeFileNames.Address}";
        var isFormat = name == $"{node}/{StoreFormat.FileName}";
        if (byNode)
        {
            // A node that was silent for long is forgotten; it may have been given a vote just before.
            return isAddress && write.Kind == WriteKind.Delete && ControlFiles.Voters(view).Any(voter => voter.Value == node)
                ? DoozerErrorCode.VoteNeeded
                : (isAddress || isFormat) && IsTooOld(view, write, node, isAddress) ? DoozerErrorCode.Other
                : DoozerErrorCode.None;
        }

        return !isAddress && !isFormat && (write.Kind == WriteKind.Delete || IsMember(view, node)) ? DoozerErrorCode.None : DoozerErrorCode.Reserved;
    }

    /// <summary>Whether a write makes a member of a node that reads less than the others: they may have written what it would stop at.</summary>
    private static bool IsTooOld(StoreView view, DoozerWrite write, string node, bool isAddress)
    {
        if (isAddress ? write.Kind == WriteKind.Delete : !IsMember(view, node))
        {
            return false;
        }

        var reads = isAddress ? ControlFiles.Text(view, ControlPaths.NodeFile(node, StoreFormat.FileName))
            : write.Kind == WriteKind.Delete ? null
            : Encoding.UTF8.GetString(write.Value.Span);
        return StoreFormat.Parse(reads) < StoreFormat.Of(view);
    }

    private static bool IsMember(StoreView view, string text) => NodeId.TryParse(text, out var node) && ControlFiles.Address(view, node) is not null;

    private static bool IsBelow(string path, string directory) =>
        path.Length > directory.Length && path[directory.Length] == '/' && path.StartsWith(directory, StringComparison.Ordinal);
}
