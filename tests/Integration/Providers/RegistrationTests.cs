using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Integration.Tests;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests which cluster the application's own client uses when its Orleans providers use another one.</summary>
public sealed class RegistrationTests
{
    private const string Own = "own";
    private const string Other = "other";
    private static readonly string OwnUri = $"doozer:?ca=127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";

    [Fact]
    public async Task AddDoozerGrainStorageAsDefault_GrainNamesNoStorage_GetsDoozer()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.UseOrleans(silo => silo.UseDoozerMembership(UriOf(Other)).AddDoozerGrainStorageAsDefault(UriOf(Other)));

        await using var services = builder.Services.BuildServiceProvider();

        Assert.IsType<DoozerGrainStorage>(services.GetRequiredService<IGrainStorage>());
    }

    [Theory]
    [InlineData(new[] { Own }, new string[0])]
    [InlineData(new string[0], new[] { Own })]
    [InlineData(new[] { Other }, new[] { Own })]
    [InlineData(new[] { Other, Own }, new string[0])]
    public void ProviderRegistrations_WithAnApplicationClient_KeepItsLastRegistration(string[] before, string[] after)
    {
        var builder = Host.CreateApplicationBuilder();
        Array.ForEach(before, cluster => builder.Services.AddDoozerClient(UriOf(cluster)));
        builder.UseOrleans(silo => silo.UseDoozer(UriOf(Other)).AddDoozerGrainStorage("carts", UriOf(Other)));
        Array.ForEach(after, cluster => builder.Services.AddDoozerClient(UriOf(cluster)));

        using var services = builder.Services.BuildServiceProvider();

        Assert.Equal(UriOf(Own), services.GetRequiredService<ClientRegistration>().Uri);
    }

    private static string UriOf(string cluster) => cluster == Own ? OwnUri : UnreachableCluster.Uri;
}
