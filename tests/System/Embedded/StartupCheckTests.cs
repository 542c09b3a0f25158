using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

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

    [Theory]
    [InlineData("", "Orleans__Doozer__DataDirectory")]
    [InlineData("Address=192.0.2.1 DataDirectory=data", "Orleans:Doozer:Secret")]
    [InlineData("Peers=127.0.0.1", "Orleans:Doozer:DataDirectory")]
    public async Task Host_LacksTheSettingsOfItsDeployment_IsBuiltButDoesNotStart(string settings, string missing)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = _root });
        builder.Configuration.AddCommandLine([.. settings.Split(' ').Select(setting => $"Orleans:Doozer:{setting}")]);
        using var host = builder.UseOrleans(silo => silo.UseEmbeddedDoozer()).Build();

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync());

        Assert.Contains(missing, error.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_root));
        Assert.False(Directory.Exists("doozer-data"));
    }

    private HostedSilo Create(params int[] peers) => new(_port, Path.Combine(_root, "data"), peers);
}
