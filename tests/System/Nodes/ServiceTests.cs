extern alias doozerd;

using System.Text.RegularExpressions;
using doozerd::Doozer.Silo;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests doozerd as a service: its unit file and the user that it runs as.</summary>
[Collection("system")]
public sealed partial class ServiceTests
{
    private static readonly string[] Unit = File.ReadAllLines(Path.Combine(Programs.Root, "silo/doozerd.service"));

    [Fact]
    public void UnitFile_CommandLine_KeepsTheDataInTheSystemdStateDirectory()
    {
        var words = Value("ExecStart").Split(' ');
        Assert.Equal("/usr/local/bin/doozerd", words[0]);

        var result = SiloCommandLine.Create().Parse(words[1..]);

        Assert.Empty(result.Errors);
        Assert.Equal($"/var/lib/{Value("StateDirectory")}", SiloCommandLine.Read(result, TestSettings.Of()).DataDirectory);
        Assert.Equal($"/var/lib/{Value("StateDirectory")} /var/lib/private/{Value("StateDirectory")}", Value("RequiresMountsFor"));
    }

    [Fact]
    public void UnitFile_VariablesItNames_AreThoseOfTheOptions()
    {
        var command = SiloCommandLine.Create();
        var known = string.Join(' ', command.Options.Select(option => option.Description).Append(command.Description));
        var named = Unit.SelectMany(line => Variable().Matches(line)).Select(match => match.Value).ToList();

        Assert.Contains("DOOZER_LISTEN", named);
        Assert.All(named, name => Assert.Matches($@"\b{name}\b", known));
    }

    /// <summary>systemd strips quotes, but 'docker run --env-file' does not.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("\"")]
    public void UnitFile_SettingsThatItShows_CanBeCopied(string quote)
    {
        var shown = Unit.Select(line => line.TrimStart('#', ' ').Split('=', 2)).Where(setting => setting[0].StartsWith("DOOZER_", StringComparison.Ordinal) && setting.Length == 2);

        var outside = TestSettings.Of([.. shown.Where(setting => setting[0] != "DOOZER_SECRET").Select(setting => (setting[0], $"{quote}{setting[1]}{quote}"))]);

        Assert.Equal((0, 0), (outside.Warnings.Count, outside.Notices.Count));
        Assert.Equal(("db2:8046", "db1:8046,db2:8046,db3:8046"), (outside[Setting.Listen]?.Texts[0], outside[Setting.Peers]?.Texts[0]));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Doozerd_UserWithoutAHomeAndLittleMemory_ServesAndReportsWhatIsMissing()
    {
        await using var cluster = new DoozerdCluster(ClusterPlan.OnLoopback(1));

        // Even root cannot create a directory there.
        cluster.Nodes[0].Environment["HOME"] = "/proc/nobody";
        cluster.Nodes[0].Environment["DOTNET_GCHeapHardLimit"] = "0x4000000";
        await cluster.StartNodesAsync();

        var rev = await Programs.RunAsync(Programs.Doozer, ["rev"], uri: cluster.Uri);
        Assert.Equal((0, ""), (rev.ExitCode, rev.Error));
        Assert.Matches("doozerd: .* 64 MiB .*below 128 MiB", cluster.Nodes[0].Log);
    }

    private static string Value(string key) => Assert.Single(Unit, line => line.StartsWith($"{key}=", StringComparison.Ordinal))[(key.Length + 1)..];

    [GeneratedRegex("DOOZER_[A-Z_]*[A-Z]")]
    private static partial Regex Variable();
}
