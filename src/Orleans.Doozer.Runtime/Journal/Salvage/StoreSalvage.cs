using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>One store as the journals of stopped nodes yield it; see <see cref="SurvivingReplica"/>.</summary>
/// <param name="View">The store before the first slot that no journal can supply, or null if no snapshot is readable.</param>
/// <param name="Decided">The last revision that a journal shows to be decided.</param>
/// <param name="Damage">What could not be read, and which decisions are lost as a result, as clauses for the operator.</param>
internal sealed record StoreSalvage(StoreView? View, Revision Decided, IReadOnlyList<string> Damage)
{
    /// <summary>Replays the logs of all journals from the newest readable snapshot.</summary>
    /// <param name="journals">Journals of one cluster that all have the store.</param>
    /// <param name="store">The store.</param>
    public static StoreSalvage Read(IReadOnlyList<StoppedJournal> journals, string store)
    {
        var copies = journals.Select(journal => new StoppedStore(journal, store)).ToList();
        try
        {
            foreach (var copy in copies.OrderByDescending(copy => copy.ReadHead()?.Slot.Value ?? long.MaxValue))
            {
                if (copy.ReadSnapshot() is { } snapshot)
                {
                    return Replay(snapshot, copies, store);
                }
            }

            copies.ForEach(copy => copy.Journal.RecordLoss(store, "the snapshot"));
            return new(View: null, default, [.. copies.SelectMany(copy => copy.DescribeUnreadable())]);
        }
        finally
        {
            copies.ForEach(copy => copy.Dispose());
        }
    }

    private static StoreSalvage Replay(StoreSnapshot snapshot, List<StoppedStore> copies, string store)
    {
        var logs = copies.ConvertAll(copy => copy.OpenLog(snapshot.Slot));
        var replayed = SurvivingReplica.Replay(snapshot, logs);
        var damage = copies.SelectMany(copy => copy.DescribeUnreadable()).ToList();
        if (replayed.Substitute is { } substitute)
        {
            var holder = copies[logs.FindIndex(log => log.Find(substitute.Slot)?.Ballot == substitute.Ballot)].Journal;
            var newer = copies[logs.FindIndex(log => log.HadHigherVote(substitute))].Journal;
            newer.RecordLoss(store, $"slot {substitute.Slot}");
            damage.Add($"the vote for slot {substitute.Slot} in '{holder.Directory.Path}' is kept, "
                + $"but may differ from the newer, unreadable vote in '{newer.Directory.Path}'");
        }

        var missing = replayed.Store.Position.Next;
        foreach (var (copy, log) in copies.Zip(logs))
        {
            if (missing <= log.LastDecided)
            {
                copy.Journal.RecordLoss(store, $"slot {missing}");
            }

            damage.AddRange(DescribeEnd(copy.Journal.Directory.Path, log, missing, replayed.Substitute));
        }

        return new(replayed.Store, replayed.Decided, damage);
    }

    private static IEnumerable<string> DescribeEnd(string path, SurvivingLog log, Slot missing, AcceptedEntry? substitute)
    {
        if (missing <= log.LastDecided)
        {
            yield return $"slots {missing} to {log.LastDecided} are LOST: '{path}' shows that they were decided, "
                + $"but no directory can supply the decision of slot {missing}";
        }

        if (log.Find(missing) is not { } vote)
        {
            yield break;
        }

        if (substitute is null)
        {
            yield return $"the vote for slot {missing} in '{path}' is not used, because the lost decision may differ from it";
        }
        else if (vote.Ballot > substitute.Ballot)
        {
            yield return $"the votes in '{path}' are LOST, starting at slot {missing}, "
                + $"because they may depend on the unreadable vote for slot {substitute.Slot}";
        }
    }
}
