using Doozer.Cli.Calls;
using Doozer.Cli.Locks;
using Orleans.Doozer;

namespace Doozer.Cli.Cluster;

/// <summary>The numbers of leases, locks and lock waiters.</summary>
internal sealed record LockCounts(int Leases, int Locks, int Waiting)
{
    /// <summary>Counts them at a revision that the node has, which needs no quorum.</summary>
    internal static async Task<LockCounts> ReadAsync(IDoozer doozer, long revision, CancellationToken cancellationToken)
    {
        List<DoozerEntry> leases = await ListAsync($"{LeaseId.Directory}/*");
        IReadOnlyList<LockEntry> entries = await LockList.ReadAsync(ListAsync);
        int locks = entries.Select(entry => string.Join('/', entry.Path.Split('/').Take(3))).Distinct().Count();
        return new LockCounts(leases.Count, locks, entries.Count(entry => entry.State == LockList.Waits));

        Task<List<DoozerEntry>> ListAsync(string glob) =>
            doozer.WalkAsync(glob, Session.At(revision), cancellationToken).ToListAsync(cancellationToken).AsTask();
    }
}
