using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>The table of ceilings, for each class of write and each kind of limit.</summary>
public sealed class AdmissionPolicyTests
{
    private const int Limit = 1_000_000;
    private const string Root = "/orleans-stream/shop/events";
    private const string Batch = $"{Root}/0/0000000000000001";
    private const string Delayed = $"{Root}/delayed/0000000000000001-1/0000000000000001";
    private const string Pointer = $"{Root}/timeouts/state.name.0000000000000001-1/0000000000000002";

    private static readonly string Author = AuthorName.OfToken("shop");
    private static readonly string[] Limits = ["size", "tokens' share", "memory", "disk", "quota"];
    private static readonly DoozerCompare IsQueued = new(Batch, CompareKind.Exists);
    private static readonly DoozerWrite Append = new(WriteKind.Append, $"{Root}/1", new byte[10]);
    private static readonly DoozerWrite Delay = Append with { Path = $"{Root}/delayed/0000000000000002-1" };
    private static readonly DoozerWrite Point = Append with { Path = $"{Root}/timeouts/state.name.0000000000000002-1" };
    private static readonly DoozerWrite Mark = Set($"{Root}/applied/0/0000000000000001/state", 2);
    private static readonly DoozerWrite State = Set("/grain/shop/Default/cart/state", 10);
    private static readonly DoozerWrite Delete = new(WriteKind.Delete, Batch);

    private static readonly Dictionary<string, DoozerTransaction> Writes = new()
    {
        ["publication"] = new([], [Append, State], []),
        ["publication if the batch is gone"] = new([IsQueued], [], [Append]),
        ["publication beside a missing batch"] = new([new(Batch, CompareKind.At, Revision.Missing)], [Append], []),
        ["delayed publication"] = new([], [Delay, State], []),
        ["pointer"] = new([], [Point, State], []),
        ["move with a record"] = new([IsQueued], [Delete, Move(0), Append with { Path = $"{Root}/failed/reasons/0/1" }], []),
        ["handler's publication"] = new([IsQueued], [State, Append], []),
        ["handler's delayed publication"] = new([IsQueued], [State, Append, Delay], []),
        ["handler's named timeout"] = new([IsQueued], [State, Delay, Point], []),
        ["commit with a mark and events"] = new([new(Batch, CompareKind.At, new(1))], [Append, Mark, State], []),
        ["commit with a mark"] = new([IsQueued], [Mark, State], []),
        ["move"] = new([IsQueued], [Delete, Move(0)], []),
    };

    public static TheoryData<string, string, int, int> Rows()
    {
        var rows = new TheoryData<string, string, int, int>();
        foreach (var limit in Limits)
        {
            foreach (var (index, write) in Writes.Keys.Index())
            {
                rows.Add(limit, write, index < 10 ? 90 : 95, index < 6 ? 4 : 1);
            }
        }

        return rows;
    }

    public static TheoryData<string> EachLimit() => [.. Limits];

    [Theory]
    [MemberData(nameof(Rows))]
    public void Write_OfStreams_IsRefusedFromItsCeilingAndOnlyAfterTheWarning(string limit, string write, int percent, int weight)
    {
        foreach (var backlog in (int[])[0, Limit / 10])
        {
            var data = (percent * Limit / 100) - (weight * backlog);
            var below = Fill(data - 1000, backlog);
            var above = Fill(data + 1000, backlog);
            var transaction = Writes[write] with
            {
                Then = Array.ConvertAll(Writes[write].Then, each => each.Path == Move(0).Path ? Move(backlog) : each),
            };

            Assert.False(IsRefused(limit, below, transaction));
            Assert.True(IsRefused(limit, above, transaction));
            Assert.True(limit == "quota" || UsageOf(limit, Fill(data - (Limit / 11), backlog)).Reported.NeedsWarning);
        }
    }

    [Theory]
    [MemberData(nameof(EachLimit))]
    public void Write_DelayedBatchesHaveHalfOfTheBacklogsRoom_IsRefusedOnlyIfItIsDelayedAndAfterTheWarning(string limit)
    {
        foreach (var (data, path) in new[] { (0, Delayed), (Limit / 2, Delayed), (0, Pointer), (Limit / 2, Pointer) })
        {
            var half = ((Limit * 9 / 10) - data) / 4 / 2;
            var warned = FillWithDelayed(data, half - (Limit / 100), path);
            var below = FillWithDelayed(data, half - 1000, path);
            var above = FillWithDelayed(data, half + 1000, path);

            Assert.DoesNotContain(Writes, write => IsRefused(limit, below, write.Value));
            Assert.Equal(
                ["delayed publication", "pointer", "handler's delayed publication", "handler's named timeout"],
                Writes.Keys.Where(write => IsRefused(limit, above, Writes[write])));
            Assert.Contains("scheduled events", FindRefusal(limit, above, Writes["delayed publication"]));
            Assert.True(limit == "quota" || UsageOf(limit, warned).Reported.NeedsWarning);
        }
    }

    [Theory]
    [MemberData(nameof(EachLimit))]
    public void Write_ScheduledBatchesHaveNoRoom_IsAdmittedIfItCancelsOrReplacesATimeout(string limit)
    {
        var store = FillWithDelayed(Limit / 2, Limit / 10);
        Apply(store, "shop", Set(Pointer, 10), State);
        DoozerWrite[] cancellation = [new(WriteKind.Delete, Delayed), new(WriteKind.Delete, Pointer), State];
        DoozerCompare unchanged = new(State.Path, CompareKind.At, store.Current.Stat(State.Path).Revision);

        Assert.True(IsRefused(limit, store, new([unchanged], [Delay, Point, State], [])));
        Assert.False(IsRefused(limit, store, new([unchanged], cancellation, [])));
        Assert.False(IsRefused(limit, store, new([unchanged], [Delay, Point, .. cancellation], [])));
    }

    [Theory]
    [MemberData(nameof(EachLimit))]
    public void Move_OfADelayedBatchBeyondTheLimit_IsAdmittedUnlessItGrows(string limit)
    {
        var store = FillWithDelayed(Limit, Limit / 10);
        var move = DelayedBatches.PlanMoves([store.Current.GetEntry(Delayed)!], DateTimeOffset.MaxValue).Single();
        var larger = move with { Then = [move.Then[0], move.Then[1] with { Value = new byte[Limit / 9] }] };
        var full = new CapacityShare(Limit) { UsedBytes = 2 * Limit };

        Assert.False(IsRefused(limit, store, move));
        Assert.True(AdmissionPolicy.IsAdmittedBeyondLimit(store.Current, move, full, Limit));
        Assert.True(IsRefused(limit, store, larger));

        // Without its condition, concurrent copies of the move could all succeed.
        Assert.True(IsRefused("quota", store, move with { If = [IsQueued] }));
    }

    [Theory]
    [InlineData("size")]
    [InlineData("tokens' share")]
    [InlineData("memory")]
    [InlineData("disk")]
    public void Write_FailedBatchesFillTheStore_IsRefusedOnlyIfItAddsEvents(string limit)
    {
        var failed = Move(Limit * 95 / 100);
        var store = Fill(dataBytes: 1000, backlogBytes: 0);
        Apply(store, "shop", failed, Delete);
        DoozerCompare unchanged = new(failed.Path, CompareKind.At, store.Current.Stat(failed.Path).Revision);
        var writes = new Dictionary<string, DoozerTransaction>
        {
            ["retry"] = new([unchanged], [new(WriteKind.Delete, failed.Path), failed with { Path = Batch }], []),
            ["publication that deletes other data"] = new([], [new(WriteKind.Delete, "/data"), Append], []),
            ["append beside the streams"] = new([], [Append with { Path = "/orleans-streams" }], []),
            ["copy of a failed batch"] = new([], [Set($"{Root}/failed/1/0000000000000002", 10)], []),
        };

        Assert.Equal(["publication that deletes other data"], writes.Keys.Where(write => IsRefused(limit, store, writes[write])));
    }

    [Fact]
    public void Move_OfABatchThatFitsTheQuotaOnlyOnce_IsAdmittedUnlessItGrowsOrIsAnothersBatch()
    {
        var own = Fill(Limit * 7 / 10, Limit / 5);
        var others = Fill(Limit * 9 / 10, Limit / 5, publisher: "other");

        Assert.False(IsRefused("quota", own, new([IsQueued], [Delete, Move(Limit / 5)], [])));
        Assert.True(IsRefused("quota", own, new([IsQueued], [Delete, Move(Limit / 3)], [])));
        Assert.True(IsRefused("quota", own, new([IsQueued], [Delete, Move(Limit / 5)], [Move(Limit / 5)])));
        Assert.True(IsRefused("quota", others, new([IsQueued], [Delete, Move(Limit / 5)], [])));
    }

    [Theory]
    [InlineData("shop", Limit / 5, true, false)]
    [InlineData("shop", Limit / 3, true, true)]
    [InlineData("shop", Limit / 5, false, true)]
    [InlineData("other", Limit / 5, true, true)]
    public void Retry_OfABatchThatFitsTheQuotaOnlyOnce_IsAdmittedIfItOnlyMovesTheTokensBatch(
        string publisher, int bytes, bool isConditional, bool isRefused)
    {
        var failed = Move(Limit / 5);
        var store = Fill(Limit * 9 / 10, backlogBytes: 0);
        Apply(store, publisher, failed);
        DoozerCompare unchanged = new(failed.Path, CompareKind.At, store.Current.Stat(failed.Path).Revision);

        var retry = new DoozerTransaction(
            isConditional ? [unchanged] : [], [new(WriteKind.Delete, failed.Path), Set(Batch, bytes)], []);

        Assert.Equal(isRefused, IsRefused("quota", store, retry));
    }

    [Fact]
    public void StreamBytes_AfterChangesAndAfterALoad_CountTheFilesOfStreamsOnce()
    {
        var store = Fill(1000, 500);
        Apply(store, "shop", Set(Batch, 700), Mark, Set("/orleans-streams/other", 90), Mark with { Kind = WriteKind.Delete });
        Apply(store, "shop", Set(Delayed, 300));

        foreach (var each in (StateMachine[])[store, StateMachine.CreateGenesis([], new(), store.Current)])
        {
            Assert.Equal(Batch.Length + 700 + Delayed.Length + 300, each.StreamBytes);
            Assert.Equal(MemoryOf(2, each.StreamBytes), each.StreamMemoryBytes);
            Assert.Equal(Delayed.Length + 300, each.DelayedBytes);
            Assert.Equal(MemoryOf(1, each.DelayedBytes), each.DelayedMemoryBytes);
            Assert.Equal(TokenLimits.SizeOf(Delayed, 300), each.Current.DelayedBytesOf(Author));
            Assert.Equal(TokenLimits.SizeOf(Batch, 700) + TokenLimits.SizeOf(Delayed, 300), each.Current.StreamBytesOf(Author));
        }

        static long MemoryOf(int files, long bytes) => MemoryCost.OfFiles(files, bytes) + MemoryCost.OfCells(files, bytes);
    }

    // The model states each limit directly, from the kinds that the generator has chosen.
    [Fact]
    public void Write_OfOtherFiles_GetsTheVerdictOfAModel()
    {
        (DoozerWrite Write, int Rank)[] kinds =
        [
            (State, 0), (Set("/data", 1), 0), (Set("/lock/a/1", 5000) with { Lease = new(7) }, 0),
            (Set(State.Path, 0) with { Value = OrleansFiles.Tombstone.ToArray(), Lease = new(7) }, 0),
            (Set("/lock/a/1", 50) with { Lease = new(7) }, 1), (Set("/orleans/shop/version", 50), 1),
            (Set("/ctl/access/shop", 50), 2), (new(WriteKind.Delete, "/data"), 3), (new(WriteKind.Nop, "/"), 3),
        ];
        var random = new Random(1);
        var share = new CapacityShare(64 * 100_000);
        var store = Fill(Limit / 2, 0);
        for (var round = 0; round < 20_000; round++)
        {
            var chosen = random.GetItems(kinds, random.Next(1, 4));
            var transaction = new DoozerTransaction([], [.. chosen.Select(each => each.Write)], []);
            var rank = chosen.Min(each => each.Rank);
            var isTombstone = chosen.Contains(kinds[3]);
            var isMembership = chosen.All(each => each == kinds[5]);
            var excess = random.GetItems([1, 50_000, 150_000, 2_000_000], 1)[0];
            var percent = random.Next(85, 95);
            var quota = random.Next(0, Limit);

            var hasReserve = rank > 0 || isMembership;
            var keepsSize = !isTombstone && !NetGrowth.EnlargesSize(store.Current, transaction);
            Assert.Equal(
                hasReserve || keepsSize, AdmissionPolicy.IsAdmittedBeyondLimit(store.Current, transaction, share, excess));
            var size = new StoreCapacity(CapacityResource.Size, percent * 10_000, Limit) { LimitsTokens = true };
            var usage = UsageOf("size", store) with { Size = size };
            Assert.Equal(isTombstone && percent >= 90, CheckCeiling(store, transaction, usage) is not null);
            var growth = QuotaGrowth.In(store.Current, transaction, Author);
            long[] reserves = [0, Math.Min(quota, 64 << 10), 256 << 10, Limit];
            var fits = growth == 0 || store.Current.BytesOf(Author) + growth <= quota + reserves[rank];
            Assert.Equal(fits, AdmissionPolicy.CheckQuota(store.Current, transaction, Author, quota, () => 0) is null);
        }
    }

    private static DoozerWrite Set(string path, int bytes) => new(WriteKind.Set, path, new byte[bytes]);

    private static DoozerWrite Move(int bytes) => Set($"{Root}/failed/0/0000000000000001", bytes);

    private static StateMachine Fill(int dataBytes, int backlogBytes, string publisher = "shop")
    {
        var store = new StateMachine(new());
        Apply(store, publisher, Set(Batch, backlogBytes));
        Apply(store, "shop", Set("/data", dataBytes));
        return store;
    }

    private static StateMachine FillWithDelayed(int dataBytes, int delayedBytes, string path = Delayed)
    {
        var store = Fill(dataBytes, backlogBytes: 0);
        Apply(store, "shop", Set(path, delayedBytes));
        return store;
    }

    private static void Apply(StateMachine store, string token, params DoozerWrite[] writes)
    {
        var command = new Command(null, new([], writes, [])) { Author = AuthorName.OfToken(token) };
        store.Apply(store.Applied.Next, BatchCodec.Encode([CommandCodec.Encode(command)], timeMs: 1));
    }

    private static string? CheckCeiling(StateMachine store, DoozerTransaction transaction, StoreUsage usage) =>
        Ceiling.Of(WriteClasses.Of(transaction)) is { IsBelowLimit: true } ceiling
            ? AdmissionPolicy.CheckCeiling(store.Current, transaction, ceiling, usage)
            : null;

    private static bool IsRefused(string limit, StateMachine store, DoozerTransaction transaction) =>
        FindRefusal(limit, store, transaction) is not null;

    private static string? FindRefusal(string limit, StateMachine store, DoozerTransaction transaction) => limit == "quota"
        ? AdmissionPolicy.CheckQuota(store.Current, transaction, Author, Limit, () => 0)?.Problem
        : CheckCeiling(store, transaction, UsageOf(limit, store));

    private static StoreUsage UsageOf(string limit, StateMachine store)
    {
        const long Ample = 100L * Limit;
        return StoreUsage.Of(new()
        {
            Joined = true,
            Bytes = store.Current.SizeBytes,
            MaxBytes = limit switch { "size" => Limit, "tokens' share" => Limit * 5 / 4, _ => Ample },
            HasTokens = limit == "tokens' share",
            StreamBytes = store.StreamBytes,
            MemoryBytes = store.Current.SizeBytes,
            MaxMemoryBytes = limit == "memory" ? Limit : Ample,
            DiskBytes = store.Current.SizeBytes,
            MaxDiskBytes = limit == "disk" ? Limit : Ample,
            StreamMemoryBytes = store.StreamBytes,
            DelayedBytes = store.DelayedBytes,
            DelayedMemoryBytes = store.DelayedBytes,
        })!;
    }
}
