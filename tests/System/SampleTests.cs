using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the first command of the README.</summary>
public sealed class SampleTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Demo_FromStartToEnd_ShowsWhatAShopGetsFromACluster()
    {
        using var output = new StringWriter();

        await Demo.RunAsync(output, default);

        var said = output.ToString();
        Assert.Contains("it hears 9.90", said, StringComparison.Ordinal);
        Assert.Matches("shop [12]: sold; |shop [12]: sold\\r?\\n", said);
        Assert.Matches("shop [12]: sold out", said);
        Assert.Matches("shop [12]: imported", said);
        Assert.Matches("shop [12]: another shop is importing", said);
        Assert.Matches("shop [123] writes it now", said);
        Assert.Equal(2, Regex.Count(said, "shop [123]: 7.50"));
    }
}
