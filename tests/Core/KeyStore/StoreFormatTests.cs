using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>
/// Tests the format that a future version may write. The nodes A and B are members and have not declared a readable format.
/// </summary>
public sealed class StoreFormatTests
{
    private const int Newer = StoreFormat.Newest + 1;
    private readonly StateMachine _machine = NewMachine();

    public StoreFormatTests() => _machine.Apply(Set("/ctl/name", "local"), Set("/ctl/node/A/addr"), Set("/ctl/node/B/addr"), Set("/ctl/cal/0", "A"));

    [Fact]
    public void Format_OneMemberAfterTheOtherIsUpgraded_RisesWithTheLast()
    {
        Assert.Equal(StoreFormat.First, StoreFormat.Of(_machine.Current));
        Assert.Equal(DoozerErrorCode.None, DeclareFormat("A", Newer));
        Assert.Equal(StoreFormat.First, StoreFormat.Of(_machine.Current));

        Assert.Equal(DoozerErrorCode.None, DeclareFormat("A", StoreFormat.First));
        Assert.Equal(DoozerErrorCode.None, DeclareFormat("A", Newer));
        Assert.Equal(DoozerErrorCode.None, DeclareFormat("B", Newer));
        Assert.Equal(Newer, StoreFormat.Of(_machine.Current));
    }

    [Fact]
    public void Format_AllReadTheNewer_NoMemberMayReadLess()
    {
        DeclareFormat("A", Newer);
        DeclareFormat("B", Newer);

        Assert.Equal(DoozerErrorCode.Other, DeclareFormat("B", StoreFormat.First));
        Assert.Equal(DoozerErrorCode.Other, _machine.ApplyOne(Delete("/ctl/node/B/format")).Error);
        Assert.Equal(DoozerErrorCode.Other, _machine.ApplyOne(Set("/ctl/node/C/addr")).Error);
        Assert.Equal(DoozerErrorCode.None, DeclareFormat("C", Newer));
        Assert.Equal(DoozerErrorCode.None, _machine.ApplyOne(Set("/ctl/node/C/addr")).Error);
        Assert.Equal(Newer, StoreFormat.Of(_machine.Current));
    }

    [Fact]
    public void Format_AnOldMemberIsForgotten_RisesWithoutIt()
    {
        DeclareFormat("A", Newer);
        var forgotten = ControlFiles.Deregister(_machine.Current, NodeId.Parse("B")).ToList();

        Assert.All(_machine.Apply(forgotten), outcome => Assert.Equal(DoozerErrorCode.None, outcome.Error));
        Assert.Equal(Newer, StoreFormat.Of(_machine.Current));
    }

    [Fact]
    public void Format_WrittenByAClient_IsRefused() =>
        Assert.Equal(DoozerErrorCode.Reserved, _machine.ApplyOne(Set("/ctl/node/A/format", "9", request: Request(1))).Error);

    [Fact]
    public void Replica_StoreOfANewerVersion_DoesNotStart()
    {
        DeclareFormat("A", Newer);
        DeclareFormat("B", Newer);
        ConfigurationChange[] voters = [new(new(1), new([NodeId.Parse("A")]))];
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(_machine.CaptureAt(_machine.Applied), voters));

        var problem = Assert.Throws<NewerStoreException>(() => new Replica(NodeId.Parse("A"), new(), PersistedState.Empty, snapshot, 1));
        Assert.Matches("Start the version .*other nodes", problem.Message);
        Assert.NotNull(new Replica(NodeId.Parse("A"), new() { State = new() { Format = Newer } }, PersistedState.Empty, snapshot, 1).Machine);
    }

    private DoozerErrorCode DeclareFormat(string node, int format) => _machine.ApplyOne(Set($"/ctl/node/{node}/format", $"{format}")).Error;
}
