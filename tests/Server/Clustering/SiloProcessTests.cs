using Xunit.Abstractions;

namespace Orleans.Doozer.Clustering.Tests;

[Trait(Tier.Name, Tier.Scheduled)]
public sealed class SiloProcessTests(ITestOutputHelper output)
{
    [Testing.UnixFact("sh")]
    public async Task Cluster_OneKilledThenAllAndTheBootstrapNodeStaysDown_DetectsItAndRecovers()
    {
        using var silos = new SiloProcesses();
        for (var index = 0; index < 3; index++)
        {
            silos.Start(index);
        }

        Report("all Active", await silos.UntilAsync(at: 0, acceptors: 3, SiloStatus.Active, SiloStatus.Active, SiloStatus.Active));

        silos.Kill(2);
        Report("Dead after kill -9", await silos.UntilAsync(at: 0, acceptors: 3, SiloStatus.Active, SiloStatus.Active, SiloStatus.Dead));

        // The row of a silo that never returns stays Active, and must not block the others from joining.
        silos.Kill(0);
        silos.Kill(1);
        silos.Start(1);
        silos.Start(2);
        Report(
            "two Active again, the third Dead",
            await silos.UntilAsync(at: 1, acceptors: 3, SiloStatus.Dead, SiloStatus.Active, SiloStatus.Active));
    }

    private void Report(string what, TimeSpan took) => output.WriteLine($"{what}: {took.TotalSeconds:0.00} s");
}
