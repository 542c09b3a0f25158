using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Front;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>A lease that was taken with an access token names the token at the end of its text. Many may read which leases there are; only that token, an operator
/// and whoever has the cluster's secret may end one, and so take away all locks that are bound to it.</summary>
internal static class LeaseOwners
{
    /// <summary>The pattern of all leases.</summary>
    public const string All = $"{LeaseId.Directory}/*";

    /// <summary>Of five parts of the store, so many are for the holders of tokens.</summary>
    private const int Parts = 4;

    /// <summary>Writes the token's name into the leases that these writes take. What the holder of a token adds must also leave room for others.</summary>
    /// <returns>Why the writes must not be made; null when they may be.</returns>
    public static Task<Response?> ClaimAsync(Session session, IEnumerable<TransactionWrite> writes) => ClaimAsync(session.Rights, session.Node, writes, session.Aborted);

    /// <summary>As above, for whoever has no connection of Doozer's protocol.</summary>
    public static async Task<Response?> ClaimAsync(AccessRights rights, IStoreNode node, IEnumerable<TransactionWrite> writes, CancellationToken cancellationToken)
    {
        if (rights is not { Token: { } token, Operates: false })
        {
            return null;
        }

        writes = [.. writes];
        if (node is IServedStore store && writes.Any(static write => write.Kind is (int)WriteKind.Set or (int)WriteKind.Append)
            && !await store.HasRoomAsync(node.Current.SizeBytes / Parts * (Parts + 1)))
        {
            return Refusals.LimitExceeded($"the store is nearly full, and the remaining space is not available to the access token '{token}'; delete files, or ask an operator for more space");
        }

        var leases = writes.Where(static write => LeaseId.TryParsePath(write.Path, out _)).ToList();
        var view = leases.Count == 0 ? null : await node.ReadAsync(DoozerRead.Linearizable, cancellationToken);
        var mark = MarkOf(token);
        foreach (var lease in leases)
        {
            if (view!.GetEntry(lease.Path) is { } taken && !taken.Text.EndsWith(mark, StringComparison.Ordinal))
            {
                return Refusals.AccessDenied($"the access token '{token}' does not own the lease {lease.Path}; only its owner or an operator may revoke it");
            }

            if (lease.Kind == (int)WriteKind.Set)
            {
                lease.Value = ByteString.CopyFromUtf8(lease.Value.ToStringUtf8() + mark);
            }
        }

        return null;
    }

    /// <summary>A page of the leases that were taken with a token.</summary>
    public static async Task<WalkReply> ListAsync(Session session, WalkRequest leases, string token)
    {
        while (true)
        {
            var page = await session.Reads.WalkAsync(leases, session.Aborted);
            DoozerEntry[] own = [.. page.Entries.Where(lease => lease.Text.EndsWith(MarkOf(token), StringComparison.Ordinal))];
            if (own.Length > 0 || !page.More)
            {
                return page with { Entries = own };
            }

            // An empty page would be taken for the last one.
            leases = leases with { Read = DoozerRead.At(page.Status.Revision), After = page.Entries[^1].Path };
        }
    }

    private static string MarkOf(string token) => $" [token {token}]";
}
