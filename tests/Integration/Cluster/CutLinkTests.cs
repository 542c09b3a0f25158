using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class CutLinkTests
{
    private volatile string[] _ends = [];

    [Fact]
    public async Task Status_LinkBetweenTheFollowersIsCut_ReportsItUntilItHeals()
    {
        await using var cluster = await TestCluster.StartAsync(
            3, options => options.ConfigureSilo = silo => silo.AddOutgoingGrainCallFilter(DropAcrossTheCutAsync));
        var leader = await cluster.LeaderAsync();

        _ends = [.. cluster.Nodes.Where(node => node != leader).Select(node => node.Id.Value)];

        await cluster.UntilAsync(() => ListUnreachable().SetEquals(_ends), "the followers did not report each other");
        _ends = [];
        await cluster.UntilAsync(() => ListUnreachable().Count == 0, "a follower still reports the healed link");

        HashSet<string> ListUnreachable() =>
            [.. cluster.Nodes.SelectMany(node => StatusReports.Of(node.Store.Status).UnreachablePeers)];
    }

    private Task DropAcrossTheCutAsync(IOutgoingGrainCallContext call)
    {
        if (call.Request.GetArgumentCount() > 0 && call.Request.GetArgument(0) is Envelope envelope
            && _ends.Contains(envelope.From.Value) && _ends.Contains($"{call.TargetId.Key}".Split('/')[1]))
        {
            throw new TimeoutException("the test has cut this link");
        }

        return call.Invoke();
    }
}
