using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The rules for writes below <c>/ctl</c>, which ensure that a store always has a voter that exists. They are enforced when the
/// log is applied, so no transport bypasses them. Only nodes may register a member, because a client that copies another
/// cluster's tree would also copy its nodes.
/// </summary>
internal static class ControlRules
{
    /// <summary>Determines whether a write to a path could change the voters.</summary>
    public static bool IsVoterSlot(string path) => IsBelow(path, ControlFiles.VotersDirectory);

    /// <summary>
    /// Checks whether a file may be written or deleted. <paramref name="view"/> includes the transaction's earlier changes.
    /// <paramref name="byNode"/> is true if a node issued the write itself, rather than a client.
    /// </summary>
    public static DoozerErrorCode Check(StoreView view, DoozerWrite write, string path, bool byNode)
    {
        if (!ControlFiles.Contains(path))
        {
            return DoozerErrorCode.None;
        }

        if (IsVoterSlot(path))
        {
            return write switch
            {
                { Kind: WriteKind.Delete } => CheckDelete(view, path),
                { Lease.IsNone: false } => DoozerErrorCode.VoteNeeded,
                { Value.IsEmpty: true } => DoozerErrorCode.None,
                _ => IsMember(view, Encoding.UTF8.GetString(write.Value.Span)) ? DoozerErrorCode.None : DoozerErrorCode.NoMember,
            };
        }

        // A copied tree could put a file in place of the lease directory, or add the address of a node from another cluster.
        if (path is ControlFiles.Name or ControlPaths.Leases
            || (IsBelow(path, ControlPaths.Addresses)
                && IsBelow(path, ControlPaths.AddressesOf(ControlFiles.Text(view, ControlFiles.Name)))))
        {
            return byNode || (write.Kind == WriteKind.Delete && path != ControlFiles.Name)
                ? DoozerErrorCode.None
                : DoozerErrorCode.Reserved;
        }

        return IsBelow(path, ControlPaths.Nodes) ? CheckNodeFile(view, write, path, byNode) : DoozerErrorCode.None;
    }

    /// <summary>Whether a transaction takes away the last vote.</summary>
    public static bool LeavesNoVoter(DoozerWrite[] writes, StoreView before, StoreView after) =>
        Array.Exists(writes, static write => IsVoterSlot(write.Path))
            && ControlFiles.Voters(after).Count == 0 && ControlFiles.Voters(before).Count > 0;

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
            // A long-silent node is being deregistered, but it may have received a vote just before.
            return isAddress && write.Kind == WriteKind.Delete && ControlFiles.Voters(view).Any(voter => voter.Value == node)
                ? DoozerErrorCode.VoteNeeded
                : (isAddress || isFormat) && IsTooOld(view, write, node, isAddress) ? DoozerErrorCode.Other
                : DoozerErrorCode.None;
        }

        return !isAddress && !isFormat && (write.Kind == WriteKind.Delete || IsMember(view, node))
            ? DoozerErrorCode.None
            : DoozerErrorCode.Reserved;
    }

    /// <summary>
    /// Determines whether a write would leave a member that reads only an older format than the store's. Such a node would stop
    /// at data that the others may have written.
    /// </summary>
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

    private static bool IsMember(StoreView view, string text) =>
        NodeId.TryParse(text, out var node) && ControlFiles.Address(view, node) is not null;

    private static bool IsBelow(string path, string directory) =>
        path.Length > directory.Length && path[directory.Length] == '/' && path.StartsWith(directory, StringComparison.Ordinal);
}
