using System.Text;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Records which access token owns a lease, at the end of the lease's text. Revoking a lease releases all of its locks, so only
/// its owner, an operator or a caller with the cluster's secret may do so.
/// </summary>
internal static class LeaseOwners
{
    /// <summary>The pattern of all leases.</summary>
    public const string All = $"{LeaseId.Directory}/*";

    /// <summary>Denies a write to another owner's lease, and records the token as the owner of the leases that it sets.</summary>
    public static async Task<(WriteRequest Request, Denial? Denial)> ClaimAsync(
        string token, WriteRequest request, IStoreNode node, CancellationToken cancellationToken)
    {
        var transaction = request.Transaction;
        var leases = transaction.Then.Concat(transaction.Else).Where(IsLease).ToList();
        if (leases.Count == 0)
        {
            return (request, null);
        }

        var view = await node.ReadAsync(DoozerRead.Linearizable, cancellationToken);
        if (leases.Find(lease => view.GetEntry(lease.Path) is { } file && !IsOwnedBy(file, token)) is { } foreign)
        {
            return (request, Denial.Forbidden(
                $"the access token '{token}' does not own the lease {foreign.Path}; "
                    + "only its owner or an operator may revoke it"));
        }

        var claimed = transaction with { Then = Mark(transaction.Then, token), Else = Mark(transaction.Else, token) };
        return (request with { Transaction = claimed }, null);
    }

    /// <summary>Returns a page of the leases that a token owns.</summary>
    public static async Task<WalkReply> ListAsync(
        ReadRequests reads, WalkRequest leases, string token, CancellationToken cancellationToken)
    {
        while (true)
        {
            var page = await reads.WalkAsync(leases, cancellationToken);
            DoozerEntry[] own = [.. page.Entries.Where(lease => IsOwnedBy(lease, token))];
            if (own.Length > 0 || !page.More)
            {
                return page with { Entries = own };
            }

            // A client would take an empty page for the last one.
            leases = leases with { Read = DoozerRead.At(page.Status.Revision), After = page.Entries[^1].Path };
        }
    }

    private static DoozerWrite[] Mark(DoozerWrite[] writes, string token) =>
        Array.ConvertAll(writes, write => write.Kind == WriteKind.Set && IsLease(write)
            ? write with { Value = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(write.Value.Span) + MarkOf(token)) }
            : write);

    private static bool IsLease(DoozerWrite write) => LeaseId.TryParsePath(write.Path, out _);

    private static bool IsOwnedBy(DoozerEntry lease, string token) =>
        lease.Text.EndsWith(MarkOf(token), StringComparison.Ordinal);

    private static string MarkOf(string token) => $" [token {token}]";
}
