using Orleans.Doozer.Testing;

namespace Orleans.Doozer.ClientSimulation;

[Trait(Tier.Name, Tier.Ci)]
public sealed class RoutingTests
{
    [Fact]
    public async Task Calls_WithPinnedRoutesOrASlowLink_Recover()
    {
        var (exitCode, output) = await SimulationProcess.RunAsync("--scenario PinnedRoutes SlowLink --seeds 10");

        Assert.True(exitCode == 0, output);
    }
}
