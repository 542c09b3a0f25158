using System.Reflection;
using System.Reflection.Emit;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Integration.Tests.Embedding;

/// <summary>Tests that a silo names a missing grain class or member of Orleans at its start.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class MissingPartTests
{
    [Fact]
    public async Task Start_WithoutOneOfDoozersGrainClasses_NamesItAndTheOption()
    {
        using var log = new LogLines();
        using var host = ApplicationSilo.Build(
            silo => silo.AddRole("storage").Services
                .PostConfigure<GrainTypeOptions>(types => types.Classes.Remove(typeof(WatchGrain))),
            log);

        await host.StartAsync();

        Assert.Contains(log.All, line => line.Contains("GrainTypeOptions.Classes lacks WatchGrain.", StringComparison.Ordinal));
        await host.StopAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Validation_OrleansLacksAReflectedMember_NamesIt(bool isRouting)
    {
        var uri = $"doozer:?ca=127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";
        using var host = ApplicationSilo.Build(silo => _ = isRouting ? silo.AddRole("routing") : silo.UseDoozerMembership(uri));
        var members = host.Services.GetServices<IConfigurationValidator>().OfType<SiloMembers>().Single();
        members.ValidateConfiguration();

        Assert.All(typeof(SiloMembers).GetProperties(), member =>
        {
            var lacking = new SiloMembers(host.Services);
            member.SetValue(lacking, null);

            var error = Assert.Throws<OrleansConfigurationException>(lacking.ValidateConfiguration);

            Assert.Contains($".{member.Name}.", error.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Lifecycle_KubernetesAgentWasRenamed_NamesIt()
    {
        var renamed = AssemblyBuilder.DefineDynamicAssembly(new AssemblyName("Later"), AssemblyBuilderAccess.RunAndCollect)
            .DefineDynamicModule("Later").DefineType("Orleans.Hosting.Kubernetes.PodAgent").CreateType();
        var services = new ServiceCollection().AddSingleton(typeof(ILifecycleParticipant<ISiloLifecycle>), renamed);
        KubernetesAgentFilter.AddTo(services, _ => true);
        using var silo = services.BuildServiceProvider();

        var error = Assert.Throws<OrleansConfigurationException>(() => silo.GetRequiredService<ILifecycleFilter>().IsNeeded);

        Assert.Contains("KubernetesClusterAgent", error.Message, StringComparison.Ordinal);
    }
}
