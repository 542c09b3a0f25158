using System.Reflection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Integration.Tests;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The cost of moving delayed batches, and when a silo does it.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DelayedMoverTests : IsolatedStoreTest
{
    private static readonly StreamFiles Files = Batches.Files;

    [Fact]
    public async Task Pass_ManyBatchesAreDueAndManyAreNot_ReadsEachDueOneOnceAndFewOthers()
    {
        const int Count = 2000;
        var now = await Store.Client.GetTimeAsync();
        await AppendAsync(now, Count, bytes: 1);
        await AppendAsync(now.AddDays(1), Count, bytes: 1);
        var client = CountingClient.Of(Store.Client);
        var counts = (CountingClient)client;

        var outlook = await new DelayedMover(client, Files).RunAsync(TimeSpan.Zero, default);

        Assert.Equal(Count, (await Store.Client.StatAsync(Batches.Queue)).Length);
        Assert.InRange(counts.Files, Count, Count * 1.1);
        Assert.InRange(counts.Requests, 1, Count / 10);
        Assert.InRange(outlook!.Remaining.TotalHours, 23, 24);
    }

    [Fact]
    public async Task Pass_BatchesExceedATransactionTogether_MovesThemAll()
    {
        var now = await Store.Client.GetTimeAsync();
        await AppendAsync(now, count: 3, bytes: 1);
        for (var count = 0; count < 4; count++)
        {
            await AppendAsync(now, count: 1, BatchFile.MaxBytes);
        }

        await new DelayedMover(Store.Client, Files).RunAsync(TimeSpan.Zero, default);

        Assert.Equal(7, (await Store.Client.StatAsync(Batches.Queue)).Length);
    }

    [Fact]
    public async Task Schedule_SiloIsNotTheCleanerAndTheStoresClockJumps_MovesTheBatchAfterFewRequests()
    {
        var later = Store.Clock.GetUtcNow().AddDays(30);
        await AppendAsync(later, count: 1, bytes: 1);
        var client = CountingClient.Of(Store.Client);
        var counts = (CountingClient)client;
        var time = new FakeTimeProvider();
        using var stopping = new CancellationTokenSource();
        var schedule = new DelayedSchedule(client, Files, time, isCleaner: () => false).RunAsync(stopping.Token);
        await Wait.UntilAsync(() => counts.Watches == 1, "the silo waits");
        var requests = counts.Requests;

        time.Advance(TimeSpan.FromSeconds(30));
        await AppendAsync(Store.Clock.GetUtcNow().AddDays(60), count: 1, bytes: 1);
        Assert.Equal(requests, counts.Requests);

        // Unlike AdvanceTimeAsync, this does not notify the silos.
        Store.Replicas.Clock.Advance(TimeSpan.FromDays(31));
        await Wait.UntilAsync(async () => await Store.Client.GetTimeAsync() > later.AddDays(1), "a majority has reported the jump");
        time.Advance(TimeSpan.FromMinutes(5));

        await Wait.UntilAsync(async () => (await Store.Client.StatAsync(Batches.Queue)).Length == 1, "the batch is queued");
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => schedule);
    }

    [Fact]
    public async Task Schedule_AnEarlierBatchArrives_MovesItAfterTheShortestPause()
    {
        await AppendAsync(Store.Clock.GetUtcNow().AddDays(30), count: 1, bytes: 1);
        var client = CountingClient.Of(Store.Client);
        var time = new FakeTimeProvider();
        using var stopping = new CancellationTokenSource();
        var schedule = new DelayedSchedule(client, Files, time, isCleaner: () => true).RunAsync(stopping.Token);
        await Wait.UntilAsync(() => ((CountingClient)client).Watches == 1, "the silo waits");
        time.Advance(TimeSpan.FromMilliseconds(100));

        // No timer fires from here on, so only the watch can start the next pass.
        await AppendAsync(Store.Clock.GetUtcNow().AddSeconds(-1), count: 1, bytes: 1);

        await Wait.UntilAsync(async () => (await Store.Client.StatAsync(Batches.Queue)).Length == 1, "the batch is queued");
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => schedule);
    }

    private async Task AppendAsync(DateTimeOffset due, int count, int bytes)
    {
        var append = new DoozerWrite(WriteKind.Append, DelayedBatches.DirectoryOf(Files.Root, 0, due), new byte[bytes]);
        foreach (var writes in Enumerable.Repeat(append, count).Chunk(DoozerTransaction.MaxParts))
        {
            await Store.Client.CommitAsync(new([], writes, []));
        }
    }

    public class CountingClient : DispatchProxy
    {
        private IDoozer _inner = null!;

        public int Requests { get; private set; }

        public int Watches { get; private set; }

        public int Files { get; private set; }

        internal static IDoozer Of(IDoozer inner)
        {
            var client = Create<IDoozer, CountingClient>();
            ((CountingClient)client)._inner = inner;
            return client;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Requests++;
            if (targetMethod!.Name == nameof(IDoozer.WatchAsync))
            {
                Watches++;
            }

            var result = targetMethod.Invoke(_inner, args);
            return result is Task<DoozerPage> page ? CountAsync(page) : result;
        }

        private async Task<DoozerPage> CountAsync(Task<DoozerPage> reading)
        {
            var page = await reading;
            Files += page.Entries.Length;
            return page;
        }
    }
}
