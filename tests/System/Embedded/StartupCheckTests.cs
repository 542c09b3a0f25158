namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests which settings keep a silo from starting, and which only cause a warning.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StartupCheckTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-startup-").FullName;
    private readonly int _port = HostedSilo.TakePorts(1)[0];

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("Peers:0")]
    [InlineData("Address")]
    [InlineData("DataDirectory")]
    [InlineData("Secret")]
    [InlineData("EncryptState")]
    [InlineData("EncrptState")]
    public async Task VitalSetting_AddedAfterTheCall_FailsBeforeTheDirectoryIsOpened(string key)
    {
        await using var silo = Create();
        silo.Set($"Orleans:Doozer:{key}", "localhost");

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(silo.StartAsync);

        Assert.Contains("UseSetting", error.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_root));
    }

    [Fact]
    public async Task OtherSetting_AddedAfterTheCall_CausesTheOnlyWarning()
    {
        await using var silo = Create();
        silo.Set("Orleans:Doozer:GrainPrefix", "false");

        await silo.StartAsync();

        Assert.Contains("GrainPrefix was changed after the call", Assert.Single(silo.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Peers_ThatNameOnlyThisSilo_AreNamedInTheWarning()
    {
        await using var silo = Create(_port);

        await silo.StartAsync();

        Assert.True(silo.HasWarned("name all storage silos in Orleans:Doozer:Peers"));
    }

    private HostedSilo Create(params int[] peers) => new(_port, Path.Combine(_root, "data"), peers);
}
