using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class MemoryBudgetTests
{
    private const long MiB = 1 << 20;

    [Fact]
    public void Shares_AnyHeapAndNumberOfStores_FitInTheHeap()
    {
        foreach (var heap in (long[])[128 * MiB, 256 * MiB, 1024 * MiB, 65_536 * MiB])
        {
            foreach (var stores in (int[])[1, 2, 20, 500])
            {
                var budget = new MemoryBudget(OptionsOf(stores), heap);
                var replica = budget.Limit(new(), long.MaxValue);
                var ofStore = replica.State.HistoryMemoryBytes + replica.WindowBytes + replica.LogMemoryBytes
                    + replica.VoterLagBytes + replica.DecodedBytes + (2 * budget.PeerQueueBytes);
                var ofNode = budget.FileBytes + budget.PendingWrites.Limit + budget.Watches.Limit + MemoryBudget.BacklogOf(heap);

                Assert.InRange(ofNode + (stores * ofStore), heap / 2, heap - (32 * MiB) - (heap / 8));
            }
        }
    }

    /// <summary>These are the figures of src/Orleans.Doozer.Runtime/README.md.</summary>
    [Theory]
    [InlineData(128, 33)]
    [InlineData(1024, 500)]
    public void FileBytes_OneStore_IsWhatTheOtherSharesLeave(long heapMiB, long filesMiB) =>
        Assert.Equal(filesMiB, new MemoryBudget(OptionsOf(1), heapMiB * MiB).FileBytes / MiB);

    [Fact]
    public void FreeBytes_SeveralStores_ShareOneLimit()
    {
        var budget = new MemoryBudget(OptionsOf(2), 96 * MiB);
        var machine = StateMachine.CreateGenesis([new(null, WriteKind.Set, "/a", new byte[1000], Revision.Clobber)], new());

        budget.Track(() => machine);
        budget.Track(() => machine);
        budget.Track(() => null);

        Assert.InRange(budget.FileBytes - budget.FreeBytes, 2_200, 2_300);
    }

    [Theory]
    [InlineData(512, 1, false)]
    [InlineData(2048, 1, true)]
    [InlineData(2048, 20, false)]
    public void Limit_SmallShareOfFiles_DisablesDefragmentation(long heapMiB, int stores, bool mayDefragment)
    {
        var budget = new MemoryBudget(OptionsOf(stores), heapMiB * MiB);

        Assert.Equal(mayDefragment, budget.Limit(new(), long.MaxValue).State.MayDefragment);
    }

    [Fact]
    public void Limit_OptionsSetByTheApplication_KeepTheirMeaning()
    {
        var options = OptionsOf(20);
        (options.HistoryBytes, options.MaxWatchers, options.MaxPendingBytes) = ((100 * MiB) + 1, 100_000, (50 * MiB) + 1);

        var budget = new MemoryBudget(options, 96 * MiB);

        var state = budget.Limit(new(), long.MaxValue).State;
        Assert.Equal((options.HistoryBytes, long.MaxValue), (state.HistoryBytes, state.HistoryMemoryBytes));
        Assert.Equal((long.MaxValue, long.MaxValue), (budget.Watches.Limit, budget.PendingWrites.Limit));
    }

    [Fact]
    public void TryReserve_BeyondTheLimit_SucceedsOnlyInAnEmptyAccount()
    {
        var account = new MemoryAccount(10);

        Assert.True(account.TryReserve(11));
        Assert.False(account.TryReserve(1));
        Assert.Equal(11, account.Used);
    }

    private static DoozerOptions OptionsOf(int stores)
    {
        var options = new DoozerOptions { RefuseOtherGrains = true };
        for (var i = 1; i < stores; i++)
        {
            options.Stores.Add($"store-{i}");
        }

        return options;
    }
}
