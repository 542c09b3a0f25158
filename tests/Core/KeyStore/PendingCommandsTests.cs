using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class PendingCommandsTests
{
    private readonly PendingCommands _pending = new(new ReplicaOptions { BatchCommands = 1 });

    [Fact]
    public void PendingCommands_OwnCommands_ShareTheNextBatchHoweverSmallItIs()
    {
        _pending.TryAdd(7, CommandCodec.Encode(Nop()));
        _pending.AddOwn([Set("/ctl/cal/1", "B"), Set("/ctl/cal/2", "C")]);

        var batch = BatchCodec.Decode(_pending.TakeBatch(new Slot(1))).Select(command => CommandCodec.Decode(command));
        Assert.Equal(["/ctl/cal/1", "/ctl/cal/2"], batch.Select(command => command.Write.Path));
        Assert.Equal((1, 2), (_pending.Waiting, _pending.OwnCount));
    }

    [Fact]
    public void PendingCommands_OwnCommandsApplied_AreNotReportedToTheHost()
    {
        var completions = new List<CommandCompletion>();
        _pending.AddOwn([Nop()]);
        _pending.TakeBatch(new Slot(1));
        _pending.OnApplied(new Slot(1), [default], completions);
        Assert.Empty(completions);
        Assert.Equal(0, _pending.OwnCount);
    }

    [Fact]
    public void PendingCommands_Abandoned_DropsOwnCommandsAndReportsTheStatusOfOthers()
    {
        var completions = new List<CommandCompletion>();
        _pending.TryAdd(7, CommandCodec.Encode(Nop()));
        _pending.TakeBatch(new Slot(1));
        _pending.TryAdd(8, CommandCodec.Encode(Nop()));
        _pending.AddOwn([Nop()]);
        _pending.AbandonAll(completions);
        Assert.Equal(
            [(8, CommandStatus.NotProposed), (7, CommandStatus.Unknown)],
            completions.Select(completion => ((int)completion.Token, completion.Status)));
        Assert.Equal((0, 0), (_pending.Waiting, _pending.OwnCount));
    }

    [Fact]
    public void PendingCommands_AbandonedWithRetries_ReportsTheStatusOfEachFirstAttempt()
    {
        var completions = new List<CommandCompletion>();
        var proposed = Nop(Request(1));
        var waiting = Nop(Request(2));
        _pending.TryAdd(1, CommandCodec.Encode(proposed), proposed);
        _pending.TakeBatch(new Slot(1));
        _pending.TryAdd(2, CommandCodec.Encode(waiting), waiting);
        _pending.TryAddRetry(3, CommandCodec.Encode(proposed), Request(1));
        _pending.TryAddRetry(4, CommandCodec.Encode(waiting), Request(2));

        _pending.AbandonAll(completions);

        Assert.Equal(
            [
                (2, CommandStatus.NotProposed), (4, CommandStatus.NotProposed),
                (1, CommandStatus.Unknown), (3, CommandStatus.Unknown),
            ],
            completions.Select(completion => ((int)completion.Token, completion.Status)));
        Assert.False(_pending.Contains(Request(1)));
        Assert.False(_pending.Contains(Request(2)));
    }
}
