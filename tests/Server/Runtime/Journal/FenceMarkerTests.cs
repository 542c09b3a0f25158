using Doozer.Silo;
using Doozer.Silo.Tests;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Tests which directories and commands a marker file fences.</summary>
public sealed class FenceMarkerTests : IDisposable
{
    private const string SiloRecovery = "recover --external-membership";

    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData("a", "a", "recover", true)]
    [InlineData("a", "a", SiloRecovery, true)]
    [InlineData("a", null, SiloRecovery, true)]
    [InlineData(FenceMarkers.UnknownCluster, "a", SiloRecovery, true)]
    [InlineData("a", "a~7", "recover", false)]
    [InlineData("a~7", "a", SiloRecovery, false)]
    [InlineData(null, "a", "recover", true)]
    [InlineData(null, "a", SiloRecovery, false)]
    [InlineData(null, "a", "restore backup --external-membership", true)]
    public async Task CheckDirectory_WithAMarker_ComparesItsClusterExactly(
        string? marked, string? stored, string command, bool isFenced)
    {
        await using (var open = new OpenJournal(_scratch.Path))
        {
            if (stored is not null)
            {
                await open.Directory.AdoptClusterAsync(stored, default);
            }
        }

        await FenceMarkers.TryWriteAsync(_scratch.Path, "it is over.", marked);

        var error = Record.Exception(() => NodeRun.CheckDirectory(Read(command).Plan));

        Assert.True(isFenced ? error is RegisterConfigurationException { IsReplaced: true } : error is null, $"{error}");
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData(null, false)]
    public async Task SelfReplacement_WithAMarker_IsRefusedOnlyIfThatNamesACluster(string? marked, bool isRefused)
    {
        await FenceMarkers.TryWriteAsync(_scratch.Path, "it is over.", marked);
        var settings = Read($"-a 127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}");

        var decision = await ReplacementSurvey.DecideAsync(settings.Plan, settings, new(default, "a"), default);

        Assert.Equal(isRefused ? ReplacementStep.Refuse : ReplacementStep.Wait, decision.Step);
    }

    [Fact]
    public async Task CheckDirectory_WriteOfTheMarkerWasInterrupted_FencesASilo()
    {
        await new OpenJournal(_scratch.Path).DisposeAsync();
        await File.WriteAllTextAsync(Path.Combine(_scratch.Path, "cluster-is-over.txt"), "");

        Assert.Throws<RegisterConfigurationException>(() => NodeRun.CheckDirectory(Read(SiloRecovery).Plan));
    }

    [Fact]
    public async Task CheckDirectory_WriteOverAStaleMarkerFailed_FencesASilo()
    {
        await new OpenJournal(_scratch.Path).DisposeAsync();
        await FenceMarkers.WriteAsync(_scratch.Path, "the restore was refused.");
        Directory.CreateDirectory(Path.Combine(_scratch.Path, "cluster-is-over.txt.tmp"));

        Assert.NotNull(await FenceMarkers.TryWriteAsync(_scratch.Path, "it is over.", "a"));

        Assert.Throws<RegisterConfigurationException>(() => NodeRun.CheckDirectory(Read(SiloRecovery).Plan));
    }

    private SiloSettings Read(string command) =>
        SiloCommandLine.Read(SiloCommandLine.Create().Parse([.. command.Split(' '), "-d", _scratch.Path]), TestSettings.Of());
}
