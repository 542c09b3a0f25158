using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests how an application registers its settings and options.</summary>
public sealed class SettingsSourceTests
{
    [Fact]
    public void Timeout_NotSet_IsShortWhenThereIsACache()
    {
        var source = new DoozerConfigurationSource("c", "/config", () => throw new NotSupportedException());
        Assert.Equal(TimeSpan.FromSeconds(30), source.GetStartupTimeout(hasCopy: false));
        Assert.Equal(TimeSpan.FromSeconds(5), source.GetStartupTimeout(hasCopy: true));
        Assert.Equal(source.GetStartupTimeout(hasCopy: false), source.Timeout);
        source.Timeout = TimeSpan.FromSeconds(30);
        Assert.Equal(TimeSpan.FromSeconds(30), source.GetStartupTimeout(hasCopy: true));
    }

    [Theory]
    [InlineData("", "/config")]
    [InlineData("doozer:?ca=127.0.0.1:1", "config")]
    public void AddDoozer_InvalidUriOrDirectory_FailsBeforeItConnects(string uri, string directory) =>
        Assert.NotNull(Record.Exception(() => new ConfigurationBuilder().AddDoozer(uri, directory)));

    [Fact]
    public void Warning_WhileTheHostRuns_GoesToItsLog()
    {
        using var log = new LogLines();
        var source = new DoozerConfigurationSource("c", "/config", () => throw new NotSupportedException());
        using var provider = (DoozerConfigurationProvider)source.Build(new ConfigurationBuilder());
        provider.SetLogger(log.CreateLogger("shop"));

        source.Warn("stale");

        Assert.Equal(["stale"], log.All);
    }

    [Fact]
    public void KeepLastValid_OneNameIsProtected_LogsEachErrorOnceAndTheCorrection()
    {
        using var log = new LogLines();
        var limit = "1";
        var services = new ServiceCollection().AddSingleton<ILoggerFactory>(log);
        services.ConfigureAll<Limits>(limits => limits.Value = int.Parse(limit, provider: null));
        services.AddOptions<Limits>("shop").KeepLastValid();
        services.AddOptions<Limits>("other").KeepLastValid();
        using var provider = services.BuildServiceProvider();
        var factory = provider.GetRequiredService<IOptionsFactory<Limits>>();
        factory.Create("unprotected");

        foreach (var (text, value, lines) in new[] { ("1", 1, 0), ("one", 1, 1), ("one", 1, 1), ("two", 1, 2), ("2", 2, 3) })
        {
            limit = text;
            Assert.Equal((value, lines), (factory.Create("shop").Value, log.All.Count()));
        }

        Assert.All(log.All, line => Assert.Contains("Limits 'shop'", line, StringComparison.Ordinal));
        Assert.Contains("'one'", log.All.First(), StringComparison.Ordinal);
        limit = "three";
        Assert.Throws<FormatException>(() => factory.Create("unprotected"));
    }

    private sealed class Limits
    {
        public int Value { get; set; }
    }
}
