using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests the checks of <c>doozerd restore</c> in process.</summary>
public sealed class RestorationTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-restore-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("cut", "is not a complete backup")]
    [InlineData("changed", "is not a complete backup")]
    [InlineData("longer", "is not a complete backup")]
    [InlineData("empty", "is not a complete backup")]
    [InlineData("missing", "the backup cannot be read")]
    public async Task Restore_IncompleteBackup_FailsAndLeavesNoDirectory(string damage, string expected)
    {
        var (file, data) = (Path.Combine(_root, "backup"), Path.Combine(_root, "data"));
        byte[] bytes = [.. Backup.Encode(new StateMachine(new StateMachineOptions()).Current, Glob.Everything).SelectMany(chunk => chunk)];
        await File.WriteAllBytesAsync(file, damage switch
        {
            "cut" => bytes[..^1],
            "changed" => [.. bytes[..^1], (byte)~bytes[^1]],
            "longer" => [.. bytes, 0],
            _ => [],
        });

        var message = await RefusalAsync(damage == "missing" ? file + "x" : file, "-d", data);

        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(data));
    }

    [Fact]
    public async Task Restore_RepeatedOnItsResult_IsRefused()
    {
        var (file, data) = (Path.Combine(_root, "backup"), Path.Combine(_root, "data"));
        await File.WriteAllBytesAsync(file, [.. Backup.Encode(new StateMachine(new StateMachineOptions()).Current, Glob.Everything).SelectMany(chunk => chunk)]);

        Assert.Matches("restored 0 files.*WARNING: the backup has no data", await RestoreAsync(file, "-d", data));
        Assert.Contains("needs an empty data directory", await RefusalAsync(file, "-d", data), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_DirectoryHasOnlyASilosGitignore_FillsIt()
    {
        var (file, data) = (Path.Combine(_root, "backup"), Directory.CreateDirectory(Path.Combine(_root, "data")).FullName);
        await File.WriteAllBytesAsync(file, [.. Backup.Encode(new StateMachine(new StateMachineOptions()).Current, Glob.Everything).SelectMany(chunk => chunk)]);
        await File.WriteAllTextAsync(Path.Combine(data, ".gitignore"), "*\n");

        await RestoreAsync(file, "-d", data);

        Assert.True(JournalFile.Exists(data));
    }

    [Fact]
    public async Task Restore_NotPossible_ReportsTheRemedy()
    {
        await File.WriteAllTextAsync(Path.Combine(_root, "something"), "");

        Assert.Contains("needs an empty data directory", await RefusalAsync("backup", "-d", _root), StringComparison.Ordinal);
        Assert.Contains("leave out --memory", await RefusalAsync("backup", "--memory"), StringComparison.Ordinal);
    }

    /// <summary>A trial restore without the other nodes' addresses must not fence any node.</summary>
    [Fact]
    public async Task Restore_NodesUnknownToTheBackup_AreFencedOnlyAtListedAddresses()
    {
        var (file, data) = (Path.Combine(_root, "backup"), Path.Combine(_root, "data"));
        var old = new StateMachine(new StateMachineOptions());
        await File.WriteAllBytesAsync(file, [.. Backup.Encode(old.Current, Glob.Everything).SelectMany(chunk => chunk)]);

        var port = TestPorts.TakeForDoozerd(1)[0];
        await RestoreAsync(file, "-d", data, "-a", $"127.0.0.1:{port}");

        using var metrics = new DoozerMetrics();
        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = data });
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, NullLoggerFactory.Instance);
        await journal.BootstrapAsync(join: true, default);
        var (restored, register) = (ClusterIncarnation.Parse(identity.ClusterId!), port + SiloSettings.RegisterOffset);
        Assert.True(restored.IsRestoredOver(ClusterIncarnation.Parse("old"), [$"127.0.0.1:{register}"]));
        Assert.False(restored.IsRestoredOver(ClusterIncarnation.Parse("old"), [$"127.0.0.1:{register + 1}"]));
    }

    /// <summary>
    /// If started while the new cluster is down, the node would serve the superseded one, and its writes would be lost.
    /// </summary>
    [Fact]
    public async Task Refusal_ClusterIsSuperseded_RepeatsAtEachStartUntilTheMarkerIsDeleted()
    {
        await File.WriteAllTextAsync(Path.Combine(_root, "journal.db"), "");
        var message = await FenceMarkers.WriteAsync(_root, "it is over.");
        var parsed = SiloCommandLine.Create().Parse(["-l", "127.0.0.1:8046", "-d", _root]);

        Assert.Equal(message, Assert.Throws<RegisterConfigurationException>(() =>
            NodeRun.CheckDirectory(SiloCommandLine.Read(parsed, TestSettings.Of()).Plan)).Message);

        Assert.StartsWith("it is over. ", message, StringComparison.Ordinal);
        File.Delete(Assert.Single(Directory.GetFiles(_root), file => message.Contains($"delete '{file}'", StringComparison.Ordinal)));
        FenceMarkers.RequireNone(_root, restores: false);
    }

    /// <summary>
    /// A script may repeat the restore. It would bootstrap a second cluster as soon as the first is unreachable.
    /// </summary>
    [Theory]
    [InlineData("first-restored-7-", true)]
    [InlineData("old", false)]
    public async Task Restore_ItsClusterRuns_IsRefusedPermanentlyIfThatWasRestoredToo(string clusterId, bool expected)
    {
        var (file, data, port) = (Path.Combine(_root, "backup"), Path.Combine(_root, "data"), TestPorts.TakeForDoozerd(1)[0]);
        await File.WriteAllBytesAsync(file, [.. Backup.Encode(new StateMachine(new StateMachineOptions()).Current, Glob.Everything).SelectMany(chunk => chunk)]);
        string[] arguments = ["-d", data, "-a", $"127.0.0.1:{port}"];
        await using (var first = new RegisterNode(new() { Self = NodeId.Parse("FIRST"), ClusterId = clusterId, ListenEndpoint = new(System.Net.IPAddress.Loopback, port + SiloSettings.RegisterOffset) }))
        {
            await first.StartAsync();

            Assert.Contains("without a restore: then it joins", await RefusalAsync(file, arguments), StringComparison.Ordinal);
        }

        Assert.Equal(expected, Record.Exception(() => FenceMarkers.RequireNone(data, restores: true)) is JournalException);

        // Without a restore, the node joins, and then has its own data.
        FenceMarkers.RequireNone(data, restores: false);
        FenceMarkers.RequireNone(data, restores: true);
    }

    [Fact]
    public async Task Dump_ClusterIsSuperseded_PrintsTheFilesForLoad()
    {
        var (file, data) = (Path.Combine(_root, "backup"), Path.Combine(_root, "data"));
        var state = StateMachine.CreateGenesis([new(null, WriteKind.Set, "/kept", "a\nb"u8.ToArray(), Revision.Missing)], new());
        await File.WriteAllBytesAsync(file, [.. Backup.Encode(state.Current, Glob.Everything).SelectMany(chunk => chunk)]);
        await RestoreAsync(file, "-d", data);
        Assert.Contains($"doozerd -d {ShellWord.Of(data)} --dump", await FenceMarkers.WriteAsync(data, "it is over."),
            StringComparison.Ordinal);
        using var output = new MemoryStream();

        await StoppedNodeData.PrintAsync(data, null, acceptsPrefix: false, output, default);

        Assert.Equal("/kept a\\nb\n", System.Text.Encoding.UTF8.GetString(output.ToArray()));
        await Assert.ThrowsAsync<SettingsException>(() => StoppedNodeData.PrintAsync(_root, null, acceptsPrefix: false, output, default));
        using var running = NodeIdentity.Open(new DoozerOptions { DataDirectory = data });
        Assert.Contains("'doozer dump'", (await Assert.ThrowsAsync<SettingsException>(() => StoppedNodeData.PrintAsync(data, null, acceptsPrefix: false, output, default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Dump_HostsNoLongerResolve_FindsTheData() =>
        Assert.Equal("doozerd-9000", SiloCommandLine.ReadData(SiloCommandLine.Create().Parse(["-l", "gone.invalid:9000", "-a", "gone.invalid", "--dump"]), TestSettings.Of()));

    private static async Task<string> RefusalAsync(string file, params string[] arguments) =>
        (await Assert.ThrowsAsync<SettingsException>(() => RestoreAsync(file, arguments))).Message;

    private static async Task<string> RestoreAsync(string file, params string[] arguments)
    {
        var parsed = SiloCommandLine.Create().Parse(["restore", file, "--all-stopped", "-l", "127.0.0.1:8046", .. arguments]);
        var settings = SiloCommandLine.Read(parsed, TestSettings.Of()) with { ProbeTimeout = TestTimes.Hang };
        return await Restoration.RunAsync(settings.Restore!, settings, input: null, NullLoggerFactory.Instance, default);
    }
}
