using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the first command of the README.</summary>
public sealed class SampleTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Demo_WithoutATerminal_ShowsEachFeatureAndFailoverAndExits()
    {
        var demo = await Programs.RunAsync(Programs.Demo, [Programs.Doozerd], seconds: 300);

        Assert.Equal((0, ""), (demo.ExitCode, demo.Error));
        var output = demo.Output.ReplaceLineEndings("\n");
        Assert.Contains("GET http://shop/price returned 9.90", output, StringComparison.Ordinal);
        Assert.Matches("Shop [12]: sold\n", output);
        Assert.Matches("Shop [12]: sold out", output);
        Assert.Matches("Shop [12]: imported", output);
        Assert.Matches("Shop [12]: another shop is importing", output);
        Assert.Matches(@"Shop [123] took over after \d+\.\d s", output);
        Assert.Matches(@"The next write succeeded after \d+ ms", output);
        Assert.Equal(2, Regex.Count(output, "Shop [123] shows 7.50"));
    }
}
