using Orleans.Doozer.Testing;

namespace Orleans.Doozer.Simulation;

public sealed class DepartureTests
{
    [Fact]
    public void Nodes_LeaveTogetherOrInTurn_KeepTheQuorum() => Run(1, 40);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public void Nodes_LeaveUnderManySeeds_KeepTheQuorum() => Run(41, 1_000);

    [Fact]
    public void Nodes_RestartInTurn_MoveNoVote() => Assert.All(
        Enumerable.Range(1, 5), seed => Assert.Equal(0, new DepartureTrial((ulong)seed, voters: 3, stores: 7).RestartInTurn()));

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(DepartureBug.StopsAfterItsMark)]
    [InlineData(DepartureBug.IgnoresScheduledVotes)]
    [InlineData(DepartureBug.IgnoresBarrier)]
    public void Node_StopsTooEarly_IsCaught(DepartureBug bug) =>
        Assert.Equal("departure", Assert.Throws<SimFailure>(() => Run(1, 500, bug)).Check);

    private static void Run(ulong first, ulong last, DepartureBug bug = DepartureBug.None)
    {
        for (var seed = first; seed <= last; seed++)
        {
            new DepartureTrial(seed, bug).Run();
        }
    }
}
