namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests how long application startup waits for its settings.</summary>
public sealed class SettingsSourceTests
{
    [Fact]
    public void Timeout_NotSet_IsShortWhenThereIsACache()
    {
        var source = new DoozerConfigurationSource("c", "/config", () => throw new NotSupportedException());
        Assert.Equal(TimeSpan.FromSeconds(30), source.GetStartupTimeout(hasCopy: false));
        Assert.Equal(TimeSpan.FromSeconds(5), source.GetStartupTimeout(hasCopy: true));
        source.Timeout = TimeSpan.FromSeconds(30);
        Assert.Equal(TimeSpan.FromSeconds(30), source.GetStartupTimeout(hasCopy: true));
    }
}
