using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Consensus;
using Orleans.Serialization.Configuration;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests that Doozer's calls register the generated code that Orleans discovers only for a host in C#.</summary>
public sealed class GeneratedCodeTests
{
    [Fact]
    public void Silo_OrleansHasFoundNoAssembly_HasThoseOfTheStoreTheClientAndReminders()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.UseOrleans(silo => silo.ConfigureServices(Forget).UseEmbeddedDoozer());

        AssertRegistered(
            builder.Services, typeof(Revision), typeof(Ballot), typeof(DoozerOptions), typeof(DoozerClient), typeof(IReminderTable));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void OrleansClient_OrleansHasFoundNoAssembly_HasThoseOfTheClient(bool usesClustering)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            Forget(client.Services);
            _ = usesClustering ? client.UseDoozerClustering("doozer:?ca=127.0.0.1") : client.UseDoozer();
        });

        AssertRegistered(builder.Services, typeof(Revision), typeof(DoozerClient));
    }

    private static bool IsManifest(ServiceDescriptor service) => service.ServiceType == typeof(IConfigureOptions<TypeManifestOptions>);

    private static void Forget(IServiceCollection services) => services.Where(IsManifest).ToList().ForEach(each => services.Remove(each));

    private static void AssertRegistered(IServiceCollection services, params Type[] types)
    {
        var registered = services.Where(IsManifest).Select(service => service.ImplementationType?.Assembly).ToList();
        Assert.All(types, type => Assert.Contains(type.Assembly, registered));
    }
}
