using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Integration.Tests.Embedding;

/// <summary>Tests which orders of registration make an elected service stop before a service that the host stops first.</summary>
public sealed class ServiceOrderTests
{
    [Theory]
    [InlineData("elected plain silo", true)]
    [InlineData("elected plain client", true)]
    [InlineData("elected second silo", true)]
    [InlineData("elected job silo", true)]
    [InlineData("silo elected plain", false)]
    [InlineData("client elected plain", false)]
    [InlineData("plain elected silo", false)]
    [InlineData("elected silo plain", false)]
    [InlineData("elected client plain", false)]
    [InlineData("elected health announcement doozer silo", false)]
    [InlineData("elected plain", false)]
    public void FindOvertaken_OrderOfRegistration_FindsOnlyAnApplicationsServiceBeforeOrleans(string order, bool isFound)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        foreach (var name in order.Split(' '))
        {
            Register(builder, name);
        }

        builder.Services.AddSingleton<IDoozer>(_ => DoozerClient.Connect($"doozer:?ca=127.0.0.1:{TestPorts.Take()}"));
        using var host = builder.Build();
        var services = host.Services.GetServices<IHostedService>().ToList();

        var overtaken = ServiceOrder.FindOvertaken(services, services.OfType<LeaderElectedService<Idle>>().First());

        Assert.Equal(isFound, overtaken is not null);
    }

    private static void Register(HostApplicationBuilder builder, string name) => _ = name switch
    {
        "elected" or "second" => builder.Services.AddLeaderElectedService<Idle>(name),
        "plain" => builder.Services.AddHostedService<Idle>(),
        "job" => builder.Services.AddScheduledJob(name, "0 3 1 1 *", (_, _) => Task.CompletedTask),
        "health" => builder.Services.AddHealthChecks().Services,
        "announcement" => builder.Services.AnnounceDoozerEndpoint("shop", new Uri("http://shop.invalid")),
        "doozer" => builder.Services.AddDoozerClient(),
        "silo" => builder.UseOrleans(silo => silo.UseLocalhostClustering()).Services,
        "client" => builder.UseOrleansClient(client => client.UseLocalhostClustering()).Services,
        _ => throw new ArgumentOutOfRangeException(nameof(name)),
    };

    private sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
