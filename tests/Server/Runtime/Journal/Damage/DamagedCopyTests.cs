using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Server;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>The files of a node that replaces itself.</summary>
public sealed class DamagedCopyTests : IDisposable
{
    private const string Cluster = "cluster";

    private readonly ScratchDirectory _scratch = new();

    private DoozerOptions Options => new() { DataDirectory = _scratch.Path };

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task Move_CrashAfterEachStep_KeepsEveryFileAndReusesNone()
    {
        var (image, old) = await CreateNodeAsync();
        var hasCrashed = true;
        for (var steps = 0; hasCrashed; steps++)
        {
            // The journal is intact, like an old copy of a disk, so only the move keeps it from being used.
            var path = _scratch.Below($"{steps}");
            var options = new DoozerOptions { DataDirectory = path };
            image.Write(path);
            (old with { Damage = "recorded" }).Write(path);
            hasCrashed = RunSteps(path, steps);

            using var identity = StartupReplacement.TryOpen(options, out _);

            if (identity is null)
            {
                Assert.InRange(steps, 0, 1);
                Assert.True(image.IsIn(path));
                continue;
            }

            Assert.NotEqual(old.Node, identity.Self);
            Assert.True(identity.Directory is { ClusterId: null, MustJoin: true, HasDamagedCopy: true });
            Assert.Null(IdentityFile.Read(path));
            Assert.True(image.IsIn(DamagedCopy.PathIn(path)));
        }
    }

    [Fact]
    public async Task OpenForReading_MoveIsUnfinished_FailsUntilTheCopyIsComplete()
    {
        var (_, old) = await CreateNodeAsync();
        RunSteps(_scratch.Path, 4);

        Assert.Throws<JournalException>(() => DataDirectory.OpenForReading(_scratch.Path));
        DataDirectory.Open(_scratch.Path).Dispose();

        using var copy = DataDirectory.OpenForReading(DamagedCopy.PathIn(_scratch.Path));
        Assert.Equal(old.Node, copy.Node);
    }

    [Fact]
    public async Task Bootstrap_AfterTheMove_IsRefusedUntilTheNodeHasJoined()
    {
        await CreateNodeAsync();
        DamagedCopy.Move(_scratch.Path);
        using var metrics = DoozerMetrics.CreateUnpublished();
        using var identity = NodeIdentity.Open(Options);
        await using var journal = new NodeJournal(identity, new(() => { }), metrics, NullLoggerFactory.Instance);

        await Assert.ThrowsAsync<JournalException>(() => journal.BootstrapAsync(join: false, default));
        await Assert.ThrowsAsync<JournalException>(() => journal.RecordBootstrapAsync("other", default));
        await identity.AdoptClusterAsync(Cluster, default);

        Assert.False(JoinMarker.Exists(_scratch.Path));
        Assert.Equal(new(identity.Self, Cluster), IdentityFile.Read(_scratch.Path));
        Assert.True(metrics.HasDamagedCopy!());
        Directory.Delete(DamagedCopy.PathIn(_scratch.Path), recursive: true);
        Assert.False(metrics.HasDamagedCopy());
    }

    [Fact]
    public async Task IdentityFile_AnyByteChanged_IsIgnoredAndWrittenAgain()
    {
        var (_, identity) = await CreateNodeAsync();
        var path = _scratch.Below(IdentityFile.Name);
        var bytes = await File.ReadAllBytesAsync(path);
        for (var offset = 0; offset < bytes.Length; offset++)
        {
            await File.WriteAllBytesAsync(path, DiskImage.FlipBit(bytes, offset));
            Assert.Null(IdentityFile.Read(_scratch.Path));
        }

        DataDirectory.Open(_scratch.Path).Dispose();

        Assert.Equal(identity, IdentityFile.Read(_scratch.Path));
    }

    [Fact]
    public async Task TryOpen_ApplicationIdChanged_ReportsDamage()
    {
        await CreateNodeAsync();
        Sql(_scratch.Path, "PRAGMA application_id = 1");

        Assert.Null(StartupReplacement.TryOpen(Options, out var damage));
        Assert.Contains("header", damage, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Start_RecordedDecisionIsNoLongerConfirmed_UsesTheIntactJournal()
    {
        var (_, old) = await CreateNodeAsync();
        (old with { Damage = "recorded" }).Write(_scratch.Path);
        using var viewer = new Orleans.Doozer.Viewer.ViewerNode();
        var settings = new NodeSettings(new("127.0.0.1", 1), Listen: null) { DataDirectory = _scratch.Path };
        var plan = new NodePlan(_scratch.Path, _ => { }, _ => { })
        {
            Peers = [$"127.0.0.1:{TestPorts.Take()}"],
            CreateListenError = (_, failure) => new IOException(failure),
        };

        using var identity = await new StartupReplacement(plan, settings, viewer).RunAsync("recorded", default)
            .WaitAsync(TestTimes.Hang);

        Assert.Equal(old.Node, identity.Self);
        Assert.Equal(old, IdentityFile.Read(_scratch.Path));
    }

    [Fact]
    public async Task TryOpen_JournalIsAnOldCopy_ReportsDamage()
    {
        await using (var open = new OpenJournal(_scratch.Path))
        {
            await FenceMarkers.WriteAsync(open.Journal, "old copy");
        }

        Assert.Null(StartupReplacement.TryOpen(Options, out var damage));
        Assert.Equal("old copy", damage);
    }

    /// <summary>Runs the first steps of a move, and returns whether any remain.</summary>
    private static bool RunSteps(string path, int count)
    {
        var steps = DamagedCopy.ListSteps(path).ToList();
        steps[..count].ForEach(step => step());
        return count < steps.Count;
    }

    private async Task<(DiskImage Image, IdentityFile Identity)> CreateNodeAsync()
    {
        await using var open = new OpenJournal(_scratch.Path);
        await open.Directory.AdoptClusterAsync(Cluster, default);
        await open.Journal.AppendAsync("a", Promise(1), Accept(1));
        return (DiskImage.Read(_scratch.Path), new(open.Directory.Node, Cluster));
    }
}
