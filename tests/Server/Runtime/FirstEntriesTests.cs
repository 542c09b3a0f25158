using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class FirstEntriesTests
{
    private const string Store = "default";
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly IReadOnlyList<Command> Genesis = FirstEntries.Genesis(Self, new());
    private readonly InlineJournal _journal = new(new(new()), Self);

    public static TheoryData<int> Prefixes => [.. Enumerable.Range(0, Genesis.Count)];

    /// <summary>The epoch exceeds every revision of the old cluster, whose conditional writes must not succeed.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void CreateState_StoreWasMissingInARestoreOrRecovery_StartsAboveTheEpoch(bool isRestore)
    {
        const long Epoch = 5 * ClusterIncarnation.MinEpoch;
        var cluster = isRestore ? ClusterIncarnation.Restore("new", Epoch, []) : ClusterIncarnation.Parse("old").Recover(Epoch);
        var services = LoneNode.CreateServices(Self, _journal, new StillClock());

        var state = FirstEntries.CreateState(cluster.Text, services, isRunning: false);

        var view = SnapshotCodec.Decode(SnapshotCodec.Encode(state, [], Backup.ChunkBytes)).View;
        Assert.InRange(view.Revision.Value, Epoch, long.MaxValue);
    }

    /// <summary>Earlier versions committed a vote for each command, and its decided mark with the next one.</summary>
    [Theory]
    [MemberData(nameof(Prefixes))]
    public async Task Complete_AfterACrashAtAnyCommit_HasEachCommandOnceInTheHistory(int votes)
    {
        Vote(Enumerable.Range(1, votes), decided: Math.Max(0, votes - 1));

        await CompleteAsync();
        await CompleteAsync();

        await using var store = LoneNode.Load(Store, LoneNode.CreateServices(Self, _journal, new StillClock()), new());
        var history = await store.Node.WatchAsync(new("/**", new(1), TimeSpan.Zero, 100), default);
        Assert.Equal("/ctl/name", history.Events[0].Path);
        Assert.Equal(
            Genesis.Append(ControlFiles.RecordFormat(Self)).Select(command => command.Write.Path),
            history.Events.Select(change => change.Path));
        Assert.Equal(Genesis.Count + 1, store.Node.Current.Revision.Value);
    }

    [Theory]
    [InlineData(new[] { 1, 3 }, 3)]
    [InlineData(new[] { 1, 2 }, 3)]
    [InlineData(new[] { 1, 2, 3, 4, 5, 6, 7 }, 6)]
    public async Task Complete_LogIsDamagedOrHasAllVotes_WritesNothing(int[] slots, int decided)
    {
        Vote(slots, decided);

        await CompleteAsync();

        var log = _journal.Load(Store);
        Assert.Equal((slots.Length, new Slot(decided)), (log.Entries.Count(), log.DecidedTo));
    }

    private Task CompleteAsync() => FirstEntries.CompleteAsync(_journal, Store, Self, new(), default);

    private void Vote(IEnumerable<int> slots, int decided)
    {
        var ballot = new Ballot(3, Self);
        var votes = slots.Select(slot =>
            new AcceptWrite(new(new(slot), ballot, BatchCodec.Encode([CommandCodec.Encode(Genesis[slot - 1])]))));
        _journal.Append(Store, [new PromiseWrite(ballot), .. votes, new DecidedWrite(new(decided))], null);
    }
}
