using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Server;

/// <summary>Answers a damaged peer that asks where this node can vote.</summary>
internal static class VotingReports
{
    // The reply must arrive before the peer's call times out.
    private static readonly TimeSpan CatchUpTimeout = ReplacementSurvey.CallTimeout * 0.75;

    public static async Task<VotingReply> CreateAsync(
        NodeIdentity identity, IJournal journal, IReadOnlyList<string> listed, IEnumerable<OpenStore> serving, TimeProvider time,
        CancellationToken cancellationToken)
    {
        using var timer = new CancellationTokenSource(CatchUpTimeout, time);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timer.Token);
        var checks = serving.ToDictionary(store => store, store => HasCaughtUpAsync(store, journal, timeout.Token));
        var intact = new List<StoreVote>();
        var addresses = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var (store, check) in checks)
        {
            var hasCaughtUp = await check;
            var status = store.Node.Status;
            if (status is { CanWrite: true, IsRepairing: false, IsLeaving: false } && store.Host.Machine is { } machine)
            {
                var view = machine.Current;
                var next = ControlFiles.Voters(view);
                if (hasCaughtUp)
                {
                    intact.Add(new(status.Store, status.Leader, status.Voters, next, machine.SnapshotBytes));
                }

                addresses.UnionWith(
                    status.Voters.Union(next).Select(voter => RegisterPlan.PeerOf(view, voter)?.Address).OfType<string>());
            }
        }

        return new(new(identity.Self, identity.ClusterId ?? "", CanWrite(journal), listed, intact), [.. addresses]);
    }

    /// <summary>
    /// Determines whether the journal has every write that was acknowledged before the call. The replica's status cannot tell:
    /// a returning node may not know yet that it is behind, and a busy one always trails a little.
    /// </summary>
    private static async Task<bool> HasCaughtUpAsync(OpenStore store, IJournal journal, CancellationToken timeout)
    {
        // A journal that does not write would collect the commits of all surveys.
        if (!CanWrite(journal))
        {
            return false;
        }

        try
        {
            await store.Node.ReadAsync(DoozerRead.Linearizable, timeout);
            await journal.CommitAsync(store.Node.Store, [], timeout);
            return true;
        }
        catch (Exception error) when (error is DoozerException or JournalException or OperationCanceledException)
        {
            // The damaged peer reports the store for which it waits, and asks again.
            return false;
        }
    }

    private static bool CanWrite(IJournal journal) =>
        journal is { Suspension: null, IsFull: false, CommitTime.TotalMilliseconds: < DiskHealth.HungMs };
}
