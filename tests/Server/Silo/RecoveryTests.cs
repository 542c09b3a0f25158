using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Security;

namespace Doozer.Silo.Tests;

/// <summary>Tests <c>doozerd recover</c> on the only survivor of three nodes.</summary>
public sealed class RecoveryTests : IDisposable
{
    private const string Secret = "4fb1c9d27e6a53088b0e7a95f3d1c642";
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-recover-").FullName;
    private readonly int _other = TestPorts.Take();
    private string _secret = "";

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Recover_WithoutConfirmation_ChangesNothingAndRunsOnlyOnce()
    {
        var before = await MakeSurvivorAsync();

        var nobody = await Assert.ThrowsAsync<SettingsException>(() => RecoverAsync(null));
        var no = await Assert.ThrowsAsync<SettingsException>(() => RecoverAsync(new StringReader("y\n")));

        Assert.EndsWith($"add --yes {before.Node}", nobody.Message, StringComparison.Ordinal);
        Assert.EndsWith("nothing has changed", no.Message, StringComparison.Ordinal);
        Assert.Contains($"this is node {before.Node}", (await Assert.ThrowsAsync<SettingsException>(() => RecoverAsync(null, "--yes", "X"))).Message, StringComparison.Ordinal);
        Assert.Equal(before, Identity());

        // A killed recovery left partial output behind.
        Directory.CreateDirectory(Path.Combine(_root, "new-cluster"));
        var done = await RecoverAsync(new StringReader("yes\n"));
        Assert.Contains("has the 1 files", done, StringComparison.Ordinal);
        Assert.Matches("empty data directory.*: other, third", done);
        var after = Identity();
        Assert.NotEqual(before.Node, after.Node);
        Assert.True(ClusterIncarnation.Succeeds(after.ClusterId!, before.ClusterId!));
        Assert.Single(Directory.GetFiles(_root, "before-recovery-*.db"));

        var again = await Assert.ThrowsAsync<SettingsException>(() => RecoverAsync(null, "--yes", before.Node.Value));
        Assert.Contains("nothing is lost", again.Message, StringComparison.Ordinal);
        Assert.Equal(after, Identity());
        Assert.Single(Directory.GetFiles(_root, "before-recovery-*.db"));
    }

    [Fact]
    public async Task Recover_DisksAreLostAgain_PromptsAgainAndNamesTheNonInteractiveOption()
    {
        var before = await MakeSurvivorAsync("old~7");

        var unconfirmed = await Assert.ThrowsAsync<SettingsException>(() => RecoverAsync(null));

        Assert.EndsWith($"add --yes {before.Node}", unconfirmed.Message, StringComparison.Ordinal);
        Assert.Equal(before, Identity());
        Assert.Contains("has the 1 files", await RecoverAsync(new StringReader("yes\n")), StringComparison.Ordinal);
        Assert.True(ClusterIncarnation.Succeeds(Identity().ClusterId!, before.ClusterId!));
    }

    [Theory]
    [InlineData("")]
    [InlineData(",127.0.0.1:8046")]
    public async Task Recover_OnItsOwnListOrNot_PrintsAListWithThisNodeAndTheNewClusterId(string own)
    {
        var lost = $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";
        await MakeSurvivorAsync();

        var done = await RecoverAsync(new StringReader("yes\n"), "-a", lost + own);

        Assert.Contains($"DOOZER_ATTACH={lost},127.0.0.1:8046. ", done, StringComparison.Ordinal);
        Assert.EndsWith($"doozer status --cluster-id {Identity().ClusterId}", done, StringComparison.Ordinal);
    }

    /// <summary>A node that cannot reach its peers because of a wrong secret would bootstrap a second cluster.</summary>
    [Theory]
    [InlineData(null, null, "nothing is lost, a majority is here")]
    [InlineData(Secret, null, "a node is running at")]
    [InlineData(Secret, "8d3c07f5b2e94a16a0cb51f79e2d6384", "a node is running at")]
    public async Task Recover_AnotherNodeResponds_IsRefused(string? secret, string? own, string problem)
    {
        _secret = own ?? "";
        var before = await MakeSurvivorAsync();
        var options = new RegisterNodeOptions
        {
            Self = NodeId.Parse("OTHER"),
            ClusterId = before.ClusterId,
            ListenEndpoint = new(System.Net.IPAddress.Loopback, _other),
            Identity = new IdentitySettings { Secret = secret }.Open(),
        };
        await using var other = new RegisterNode(options);
        await other.StartAsync();

        var refusal = await Assert.ThrowsAsync<SettingsException>(() => RecoverAsync(null, "--yes", $"{before.Node}"));

        Assert.Contains(problem, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, Identity());
    }

    private async Task<string> RecoverAsync(TextReader? answers, params string[] arguments)
    {
        var parsed = SiloCommandLine.Create().Parse(["recover", "-l", "127.0.0.1:8046", "-d", _root, .. arguments]);
        var environment = _secret.Length == 0 ? TestSettings.Of() : TestSettings.Of(("DOOZER_SECRET", _secret));
        var settings = SiloCommandLine.Read(parsed, environment) with { ProbeTimeout = TestTimes.Hang };
        return await Recovery.RunAsync(settings, answers, NullLoggerFactory.Instance, default);
    }

    /// <summary>Creates the data of one of three voters.</summary>
    private async Task<(NodeId Node, string? ClusterId)> MakeSurvivorAsync(string clusterId = "old")
    {
        using (var metrics = new DoozerMetrics())
        using (var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = _root }))
        await using (var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, NullLoggerFactory.Instance))
        {
            var state = StateMachine.CreateGenesis(
                [
                    .. ControlFiles.Genesis("local", identity.Self, "127.0.0.1:8046", "host", ""), Set("/kept", "x"),
                    Set("/ctl/node/OTHER/addr", "other"), Set("/ctl/node/OTHER/register", $"127.0.0.1:{_other}"), Set("/ctl/cal/1", "OTHER"),
                    Set("/ctl/node/THIRD/addr", "third"), Set("/ctl/cal/2", "THIRD"),
                ],
                new());
            await journal.BootstrapFromStateAsync(clusterId, "default", state.CaptureAt(Slot.Zero), default);
            await journal.BootstrapAsync(join: true, default);
        }

        return Identity();
    }

    private (NodeId Node, string? ClusterId) Identity()
    {
        using var metrics = new DoozerMetrics();
        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = _root });
        return (identity.Self, identity.ClusterId);
    }

    private static Command Set(string path, string text) => new(null, WriteKind.Set, path, Encoding.UTF8.GetBytes(text), Revision.Clobber);
}
