using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Integration.Tests.Embedding;

/// <summary>Builds a silo as an application does, without the test cluster's settings.</summary>
internal static class ApplicationSilo
{
    public static IHost Build(
        Action<ISiloBuilder> configure, LogLines? log = null, int[]? ports = null, Action<IServiceCollection>? before = null)
    {
        ports ??= TestPorts.Take(2);
        var builder = Host.CreateEmptyApplicationBuilder(new());
        if (log is not null)
        {
            builder.Services.AddSingleton<ILoggerProvider>(log);
        }

        before?.Invoke(builder.Services);
        builder.UseOrleans(silo => configure(silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseDevelopmentClustering(new IPEndPoint(IPAddress.Loopback, ports[0]))));
        return builder.Build();
    }

    public static ISiloBuilder AddRole(this ISiloBuilder silo, string role) => role switch
    {
        "routing" => silo.ConfigureServices(services => services.AddDoozerClient()),
        "storage" => silo.AddDoozer(store => store.InMemory = true).AddRole("routing"),
        "clustering" => silo.UseDoozerClustering($"127.0.0.1:{TestPorts.Take()}", [], directory: null),
        _ => throw new ArgumentOutOfRangeException(nameof(role)),
    };
}
