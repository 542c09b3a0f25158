namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests which settings keep a silo from starting, and which only cause a warning.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StartupCheckTests : IDisposable
{
    private const string Stray = "ORLEANS_DOOZER_PEERS";
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-startup-").FullName;
    private readonly int[] _ports = HostedSilo.TakePorts(2);

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("Peers:0")]
    [InlineData("Address")]
    [InlineData("DataDirectory")]
    public async Task StoreSetting_AddedAfterTheCall_FailsBeforeTheDirectoryIsOpened(string key)
    {
        await using var silo = Create(0);
        silo.Set($"Orleans:Doozer:{key}", "localhost");

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(silo.StartAsync);

        Assert.Contains("UseSetting", error.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_root));
    }

    [Fact]
    public async Task StrayVariable_OnAnySilo_PreventsOnlyANewCluster()
    {
        await using (var refused = CreateWithStray(0))
        {
            var error = await Assert.ThrowsAsync<OrleansConfigurationException>(refused.StartAsync);
            Assert.Contains($"{Stray} is not read", error.Message, StringComparison.Ordinal);
        }

        await using (var corrected = Create(0))
        {
            await corrected.StartAsync();
            await corrected.Doozer.SetAsync("/price", "12", Revision.Missing);
            Assert.Empty(corrected.Warnings);
        }

        await using var restarted = CreateWithStray(0);
        await using var joining = CreateWithStray(1, _ports);
        joining.Set("Orleans:Doozer:GrainPrefix", "false");
        await restarted.StartAsync();
        await joining.StartAsync();

        Assert.Equal("12", (await joining.Doozer.GetAsync("/price"))?.Text);
        Assert.True(restarted.HasWarned(Stray));
        Assert.True(joining.HasWarned(Stray));
        Assert.True(joining.HasWarned("GrainPrefix was changed after the call"));
    }

    [Fact]
    public async Task Peers_ThatNameOnlyThisSilo_AreNamedInTheWarning()
    {
        await using var silo = Create(0, _ports[0]);

        await silo.StartAsync();

        Assert.True(silo.HasWarned("name all storage silos in Orleans:Doozer:Peers"));
    }

    private HostedSilo Create(int index, params int[] peers) => new(_ports[index], Path.Combine(_root, $"{index}"), peers);

    private HostedSilo CreateWithStray(int index, params int[] peers)
    {
        var silo = Create(index, peers);
        silo.Set(Stray, "app1,app2,app3");
        return silo;
    }
}
