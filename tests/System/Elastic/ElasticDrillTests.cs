using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests.Elastic;

/// <summary>Runs the drill <c>elastic</c> on each kind of host. The seed chooses among the remaining features.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class ElasticDrillTests
{
    [Fact]
    public Task Doozerd_NodesComeAndGo_LosesNothing() =>
        DrillAssert.PassesAsync(Parse("") with { Hosts = Hosts.Any & ~Hosts.Silos });

    [Fact]
    public Task EmbeddedWithRegister_NodesComeAndGo_LosesNothing() =>
        DrillAssert.PassesAsync(Parse("") with { Hosts = Hosts.Any & ~Hosts.Doozerd, Required = Hosts.SecondStore });

    [Fact]
    public Task EmbeddedWithExternalTable_NodesComeAndGo_LosesNothing() =>
        DrillAssert.PassesAsync(Parse("--external-table --host individual,secondstore"));

    private static Drill Parse(string options) => DrillCommand.Parse(Catalog.Elastic, $"{options} {DrillAssert.VariedSeed}");
}
