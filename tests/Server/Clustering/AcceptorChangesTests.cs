using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests the choice of membership register acceptors in an application's own cluster.</summary>
public sealed class AcceptorChangesTests
{
    [Fact]
    public void Join_FewerThanWanted_AddsItselfOnce()
    {
        var joined = AcceptorChanges.Join(With("A", "B"), [Peer("C"), Peer("D")], wanted: 3)!;

        Assert.Equal(["A", "B", "C"], Names(joined));
        Assert.Null(AcceptorChanges.Join(joined, [Peer("C")], wanted: 3));
        Assert.Null(AcceptorChanges.Join(joined, [Peer("D")], wanted: 3));
    }

    [Fact]
    public void Join_OnlyOneAcceptor_WaitsForAThirdSiloAndAddsTwoAtOnce()
    {
        Assert.Null(AcceptorChanges.Join(With("A"), [Peer("B")], wanted: 3));
        Assert.Null(AcceptorChanges.Join(With("A"), [Peer("B"), Peer("B"), Peer("A")], wanted: 3));
        Assert.Null(AcceptorChanges.Join(With("A"), [Peer("B"), Peer("C")], wanted: 1));

        Assert.Equal(["A", "B", "C"], Names(AcceptorChanges.Join(With("A"), [Peer("B"), Peer("C"), Peer("D")], wanted: 3)));
    }

    [Fact]
    public void Join_AcceptorAtANewAddress_CorrectsItEvenWithEnoughAcceptors()
    {
        var moved = AcceptorChanges.Join(With("A", "B", "C"), [Peer("B") with { Address = "elsewhere:1" }], wanted: 3)!;

        Assert.Equal("elsewhere:1", moved.Acceptors.Single(peer => peer.Node.Value == "B").Address);
        Assert.Equal(3, moved.Acceptors.Length);
    }

    [Theory]
    [InlineData("D", "C", "A,B")]
    [InlineData("D", "B,C", "A,C")]
    [InlineData("D", "", null)]
    [InlineData("D", "X", null)]
    [InlineData("A", "C", null)]
    public void DropLost_LostAcceptors_DropsOneIfThereIsAReplacement(string replacement, string gone, string? left) => Assert.Equal(
        left?.Split(','),
        Names(AcceptorChanges.DropLost(
            With("A", "B", "C"), NodeId.Parse(replacement), gone.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(NodeId.Parse).ToHashSet())));

    [Fact]
    public void Drop_LastAcceptorOrNonAcceptor_ChangesNothing()
    {
        Assert.Null(AcceptorChanges.Drop(With("A"), NodeId.Parse("A")));
        Assert.Null(AcceptorChanges.Drop(With("A", "B"), NodeId.Parse("C")));
        Assert.Equal(["B"], Names(AcceptorChanges.Drop(With("A", "B"), NodeId.Parse("A"))));
    }

    private static IEnumerable<string>? Names(RegisterState? state) => state?.Acceptors.Select(peer => peer.Node.Value);

    private static RegisterPeer Peer(string name) => new(NodeId.Parse(name), $"{name}:1");

    private static RegisterState With(params string[] names) =>
        RegisterState.Genesis(Peer("A")).WithAcceptors(names.Select(Peer));
}
