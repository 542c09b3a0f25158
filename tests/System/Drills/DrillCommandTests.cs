using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests;

public sealed class DrillCommandTests
{
    [Theory]
    [InlineData("", "doozerd embedded individual")]
    [InlineData("--silos", "embedded individual")]
    [InlineData("--doozerd doozerd", "doozerd")]
    public void Choose_ManySeeds_ReachesEveryPermittedHostWithAndWithoutASecret(string options, string hosts)
    {
        var drill = DrillCommand.Parse(Catalog.Wipes, options);

        var chosen = Enumerable.Range(0, 100)
            .Select(seed => HostChoice.Format(HostChoice.Choose(drill, new(seed)) & ~(Hosts.Routing | Hosts.SecondStore)));

        Assert.Equal(hosts.Split(' ').SelectMany(host => new[] { host, $"{host},secret" }), chosen.Distinct().Order());
    }

    [Theory]
    [InlineData("--host doozerd,routing", "doozerd has no routing silos")]
    [InlineData("--host secret", "Name a host")]
    [InlineData("--host embedded,encryption", "cannot run with")]
    public void Parse_UnsupportedHost_IsRejected(string options, string expected)
    {
        var failure = Assert.Throws<DrillFailure>(() => DrillCommand.Parse(Catalog.Wipes, options));

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }
}
