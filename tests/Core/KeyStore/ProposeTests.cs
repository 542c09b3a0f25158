using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests which commands a leader admits to the log, using a replica that is the only voter.</summary>
public sealed class ProposeTests
{
    private const byte Newer = StoreFormat.Newest + 1;
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private readonly List<CommandCompletion> _completions = [];
    private readonly Replica _replica;

    public ProposeTests()
    {
        var empty = new StateMachine(new());
        ConfigurationChange[] first = [new(new(1), new([Self]))];
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(empty.CaptureAt(Slot.Zero), first));
        _replica = new(Self, new() { WaitingBytes = 200, State = new() { Format = Newer } }, PersistedState.Empty, snapshot, seed: 1);
        Run(effects => _replica.Tick(0, effects));
        Assert.True(_replica.IsLeading);
    }

    private IEnumerable<(int Token, CommandStatus Fate)> Fates => _completions.Select(completion => ((int)completion.Token, completion.Status));

    [Fact]
    public void Propose_KindOfAnotherVersion_IsRefusedAndNeverInTheLog()
    {
        Propose(1, new(null, (WriteKind)7, "/a", default, Revision.Clobber));
        Propose(2, Set("/a"));
        Pump();

        Assert.Equal([(1, CommandStatus.Unreadable), (2, CommandStatus.Applied)], Fates);
        Assert.Equal(1, _replica.Machine!.Current.Revision.Value);
    }

    [Fact]
    public void Propose_LegacyCommand_IsRefusedButReadableInAVote()
    {
        var legacyNop = Convert.FromHexString("0801");

        Run(effects => _replica.Propose(1, legacyNop, effects));

        Assert.Equal([(1, CommandStatus.Unreadable)], Fates);
        var batches = new DecodedBatchCache(StoreFormat.Newest, maxBytes: 1 << 20);
        Assert.True(batches.TryRead(new(new(1), new(1, Self), BatchCodec.Encode([legacyNop]))));
    }

    [Fact]
    public void Propose_CommandOfANewerVersion_IsRejectedUntilAllMembersRunIt()
    {
        var (a, newer) = (ControlFiles.NodeFile(Self, "addr"), CommandCodec.Encode(Set("/a")));
        newer[1] = Newer;
        Propose(1, Set(a));
        Propose(2, Set("/ctl/node/OLD/addr"));
        Propose(3, Set(ControlFiles.NodeFile(Self, StoreFormat.FileName), $"{Newer}"));
        Pump();
        Run(effects => _replica.Propose(4, newer, effects));
        Propose(5, Set($"/ctl/node/OLD/{StoreFormat.FileName}", $"{Newer}"));
        Pump();
        Run(effects => _replica.Propose(6, newer, effects));
        Pump();

        Assert.Equal([4], Fates.Where(command => command.Fate == CommandStatus.Unreadable).Select(command => command.Token));
        Assert.Equal((6, CommandStatus.Applied), Fates.Last());
    }

    [Fact]
    public void Propose_DeadMemberKeepsTheRecordedFormatLow_AdmitsAndStampsFormat6()
    {
        Propose(1, Set("/ctl/node/DEAD/addr"));
        Pump();
        _replica.WallMs = 1_000;
        var addition = new DoozerTransaction([], [new(WriteKind.Add, "/n", "2"u8.ToArray())], []);

        Propose(2, new(Request(1), addition) { Author = "ann" });
        Pump();

        Assert.Equal(StoreFormat.First, StoreFormat.Of(_replica.Machine!.Current));
        Assert.Equal((2, CommandStatus.Applied), Fates.Last());
        Assert.Equal((DoozerErrorCode.None, 1_000), (_completions[^1].Outcome.Error, _completions[^1].Outcome.TimeMs));
    }

    [Fact]
    public void Propose_QueueIsFull_IsRejectedUntilThereIsRoom()
    {
        Propose(1, Set("/large", new string('x', 1000)));
        Propose(2, Set("/a"));
        Assert.Equal([(2, CommandStatus.NotProposed)], Fates);

        Pump();
        Propose(3, Set("/b", new string('x', 100)));
        Propose(4, Set("/c", new string('x', 100)));
        Propose(5, Set("/d", new string('x', 10)));
        Pump();

        Assert.Equal([2, 1, 4, 3, 5], Fates.Select(command => command.Token));
        Assert.Equal([2, 4], Fates.Where(command => command.Fate == CommandStatus.NotProposed).Select(command => command.Token));
    }

    [Fact]
    public void Propose_MemoryIsFull_RejectsOnlyGrowth()
    {
        Propose(1, Set("/a", "12", request: Request(1)));
        Propose(2, Set("/b", request: Request(2)));
        Pump();
        _replica.Memory = new(0) { UsedBytes = 1 };

        Command[] commands =
        [
            Set("/new", request: Request(3)), Set("/a", "123", request: Request(4)), Set("/a", "21", request: Request(5)),
            Delete("/b", request: Request(6)), Set("/b", request: Request(2)), Set("/ctl/name"),
        ];
        foreach (var command in commands)
        {
            Propose(3, command);
            Pump();
        }

        Assert.Equal(
            [DoozerErrorCode.LimitExceeded, DoozerErrorCode.LimitExceeded, default, default, default, default],
            _completions.Skip(2).Select(completion => completion.Outcome.Error));
        Assert.Equal(2, Fates.Count(command => command.Fate == CommandStatus.NotProposed));
    }

    [Fact]
    public void Propose_LeasesExceedTheMemory_RejectsAGrantButNotARevocationOrTheRemovalOfAVoter()
    {
        var leaked = new LeaseId(1).Path;
        Propose(1, Set(leaked, "60000 leak", request: Request(1)));
        Propose(1, Set("/ctl/node/SMALL/addr"));
        Pump();
        _completions.Clear();
        _replica.Memory = new CapacityShare(100).Add(_replica.Machine!, _replica.Machine!.MemoryBytes);

        Propose(2, Set(new LeaseId(2).Path, "60000 leak", request: Request(2)));
        Propose(3, Delete(leaked, request: Request(3)));
        Propose(4, Set("/ctl/node/SMALL/standby", "true", request: Request(4)));
        Pump();

        Assert.Equal([DoozerErrorCode.LimitExceeded, default, default], _completions.Select(completion => completion.Outcome.Error));
        Assert.Equal([2], Fates.Where(command => command.Fate != CommandStatus.Applied).Select(command => command.Token));
    }

    [Fact]
    public void Propose_PendingCommandsMayFillTheMemory_IsToBeRetried()
    {
        _replica.Memory = new(100);

        Propose(1, Set("/a", request: Request(1)));
        Propose(2, Set("/b", request: Request(2)));

        Assert.Equal(new CommandCompletion(2, CommandStatus.NotProposed, default, default), Assert.Single(_completions));
    }

    [Fact]
    public void Propose_RetryOfAnAppliedRequest_GetsTheFirstResultWithoutACommit()
    {
        Propose(1, Set("/a", request: Request(1)));
        Pump();
        Propose(2, Set("/b", request: Request(2)));
        Pump();

        Propose(3, Set("/a", request: Request(1)));

        Assert.Equal((3, CommandStatus.Applied), Fates.Last());
        Assert.Equal(_completions[0].Outcome, _completions[2].Outcome);
        Assert.Equal(_replica.Applied, _completions[2].Slot);
    }

    [Fact]
    public void Propose_RetryWhileTheFirstAttemptIsCommitted_CompletesWithIt()
    {
        var commit = new Effects();
        Propose(1, Set("/a", request: Request(1)));
        _replica.ProcessPending(0, commit);
        _replica.Memory = new(0) { UsedBytes = 1 };

        Propose(2, Set("/a", request: Request(1)));
        Assert.Empty(Fates);
        Run(effects => effects.Messages.AddRange(commit.Messages));

        Assert.Equal([(1, CommandStatus.Applied), (2, CommandStatus.Applied)], Fates);
        Assert.Equal(_completions[0] with { Token = 2 }, _completions[1]);
    }

    [Fact]
    public void Propose_RetriesFillTheQueue_RejectsFurtherOnesUntilTheyComplete()
    {
        var write = Set("/a", new string('x', 100), request: Request(1));
        var commit = new Effects();
        Propose(1, write);
        _replica.ProcessPending(0, commit);

        Propose(2, write);
        Propose(3, write);
        Run(effects => effects.Messages.AddRange(commit.Messages));
        Propose(4, Set("/b", new string('x', 100)));
        Pump();

        Assert.Equal([3, 1, 2, 4], Fates.Select(command => command.Token));
        Assert.Equal([3], Fates.Where(command => command.Fate != CommandStatus.Applied).Select(command => command.Token));
    }

    [Fact]
    public void Propose_DiskIsBacklogged_WaitsAndResignsAfterAnElectionTimeout()
    {
        _replica.Disk.BacklogPercent = 100;
        Propose(1, Set("/a"));

        Run(effects => _replica.Tick(600, effects));
        Assert.Empty(Fates);

        Run(effects => _replica.Tick(601, effects));
        Assert.Equal([(1, CommandStatus.NotProposed)], Fates);
        Assert.False(_replica.IsLeading);
    }

    [Theory]
    [InlineData(DiskHealth.HungMs - 1, true)]
    [InlineData(DiskHealth.HungMs, false)]
    public void Tick_CommitDoesNotComplete_ResignsOnceTheDiskCountsAsHung(long commitMs, bool leads)
    {
        _replica.Disk.CommitMs = commitMs;

        Run(effects => _replica.Tick(1, effects));

        Assert.Equal(leads, _replica.IsLeading);
    }

    private void Propose(long token, Command command) => Run(effects => _replica.Propose(token, CommandCodec.Encode(command), effects));

    private void Pump() => Run(effects => _replica.ProcessPending(0, effects));

    /// <summary>Runs one input and all messages that the node then sends to itself.</summary>
    private void Run(Action<Effects> input)
    {
        var effects = new Effects();
        input(effects);
        _completions.AddRange(effects.Completions);
        foreach (var outgoing in effects.Messages)
        {
            Message? reply = null;
            Run(inner => reply = _replica.Receive(Self, outgoing.Message, 0, inner));
            if (reply is not null)
            {
                Run(inner => _replica.Receive(Self, reply, 0, inner));
            }
        }
    }
}
