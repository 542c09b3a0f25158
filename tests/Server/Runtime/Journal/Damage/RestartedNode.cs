using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Starts real replicas from a data directory, and lets them repair it from the workload's stores.</summary>
internal static class RestartedNode
{
    /// <summary>Returns the state with which the node would vote, and whether it needed a repair.</summary>
    /// <exception cref="JournalException">The node refuses to start.</exception>
    public static async Task<(string State, bool IsRepaired)> RunAsync(string path, ModelStore[] peers)
    {
        await using var open = new OpenJournal(path, JournalWorkload.Options);
        var states = new List<string>();
        var isRepaired = false;
        foreach (var peer in peers)
        {
            Assert.True(StoreLoader.HasState(open.Journal, peer.Name, path), $"store {peer.Name} was taken for a new one");
            var (log, snapshot) = StoreLoader.Load(open.Journal, peer.Name, new());
            var replica = new Replica(NodeA, new(), log, snapshot, seed: 1);
            for (var second = 0; replica.IsRebuilding && second < 100; second++)
            {
                await StepAsync(replica, open.Journal, peer, 1000L * second);
            }

            Assert.NotNull(replica.Machine);
            isRepaired |= replica.Repairs > 0;
            var votes = replica.Acceptor.Log.Page(replica.Applied.Next, LogKey.LastSlot, int.MaxValue).Entries;
            states.Add(ModelStore.Describe(replica.Acceptor.Promised, replica.Machine, votes));
        }

        return (JournalWorkload.Describe(states, open.Journal.GetRecord(JournalWorkload.Record)), isRepaired);
    }

    private static async Task StepAsync(Replica replica, SqliteJournal journal, ModelStore peer, long nowMs)
    {
        var effects = new Effects();
        replica.Tick(nowMs, effects);
        replica.FetchFrom(NodeB, nowMs, effects);
        for (var i = 0; i < effects.Messages.Count; i++)
        {
            var (to, request) = effects.Messages[i];
            var reply = to == NodeA ? replica.Receive(NodeA, request, nowMs, effects)! : peer.Serve((Fetch)request);
            if (reply is JournalRead read)
            {
                reply = read.Answer with { Entries = [.. journal.ReadDecided(peer.Name, read.From, read.To, read.MaxBytes)] };
            }

            Assert.Null(replica.Receive(to, reply, nowMs, effects));
        }

        if (effects.SnapshotFrom is not null)
        {
            replica.Install(SnapshotCodec.Decode(peer.FirstSnapshot), nowMs, effects);
        }

        if (effects.SnapshotDue is { } due)
        {
            var chunks = SnapshotCodec.Encode(due.State, due.Configurations, 6_000);
            await journal.SaveSnapshotAsync(peer.Name, due.State.Slot, chunks, default);
            replica.SnapshotSaved(due.State.Slot, nowMs, effects);
        }

        await journal.AppendAsync(peer.Name, [.. effects.Writes]);
    }
}
