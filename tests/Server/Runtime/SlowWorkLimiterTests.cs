using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

[Collection(nameof(Alone))]
public sealed class SlowWorkLimiterTests
{
    [Fact]
    public async Task Rest_WhileHalfTheProcessorsAreBusy_WaitsUntilOneIsFree()
    {
        var working = Enumerable.Range(0, Math.Max(1, Environment.ProcessorCount / 2)).Select(_ => new SlowWorkLimiter()).ToList();
        foreach (var work in working)
        {
            await work.YieldAsync(default);
        }

        using var next = new SlowWorkLimiter();
        var turn = next.YieldAsync(default);
        Assert.False(turn.IsCompleted);
        working.ForEach(work => work.Dispose());
        await turn;
    }

    [Fact]
    public async Task HistoryRange_WhereNothingMatchesForLong_WaitsForItsTurnOrReportsItsProgress()
    {
        var machine = StateMachine.CreateGenesis(ControlFiles.Genesis("local", NodeId.Parse("A"), "127.0.0.1:1", "host", "1"), new() { History = 30_000 });
        var change = CommandCodec.Encode(new Command(null, WriteKind.Set, "/f", default, Revision.Clobber));
        machine.Apply(machine.Applied.Next, BatchCodec.Encode([.. Enumerable.Repeat(change, 29_000)]));
        var working = Enumerable.Range(0, Math.Max(1, Environment.ProcessorCount / 2)).Select(_ => new SlowWorkLimiter()).ToList();
        foreach (var work in working)
        {
            await work.YieldAsync(default);
        }

        var time = new FakeTimeProvider();
        var range = HistoryRange.ReadAsync(machine, new(1), machine.History.Head, 1, _ => RejectSlowly(), time, default);
        var late = await HistoryRange.ReadAsync(machine, new(1), machine.History.Head, 1, _ => RejectSlowly(), time, new(true));
        Assert.False(range.IsCompleted);
        working.ForEach(work => work.Dispose());
        Assert.InRange(late.Next.Value, 2, 1000);
        Assert.Equal(machine.History.Head.Next, (await range).Next);

        bool RejectSlowly()
        {
            time.Advance(TimeSpan.FromMicroseconds(1));
            return false;
        }
    }
}
