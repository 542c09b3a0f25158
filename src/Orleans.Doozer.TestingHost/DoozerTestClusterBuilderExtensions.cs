using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;

namespace Orleans.Doozer.TestingHost;

/// <summary>Adds an in-memory store to Orleans' own test clusters.</summary>
public static class DoozerTestClusterBuilderExtensions
{
    private const short Voters = 3;

    /// <summary>
    /// Hosts a store on at least three silos, and registers <see cref="IDoozer"/> in each silo and in the client. The first write
    /// waits for three voters.
    /// </summary>
    public static InProcessTestClusterBuilder AddDoozer(this InProcessTestClusterBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Options.InitialSilosCount = Math.Max(builder.Options.InitialSilosCount, Voters);
        builder.ConfigureSilo((_, silo) => new Configurator().Configure(silo));
        builder.ConfigureClient(client => client.UseDoozer());
        return builder;
    }

    /// <inheritdoc cref="AddDoozer(InProcessTestClusterBuilder)"/>
    public static TestClusterBuilder AddDoozer(this TestClusterBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Options.InitialSilosCount = Math.Max(builder.Options.InitialSilosCount, Voters);
        return builder.AddSiloBuilderConfigurator<Configurator>().AddClientBuilderConfigurator<Configurator>();
    }

    private sealed class Configurator : ISiloConfigurator, IClientBuilderConfigurator
    {
        public void Configure(ISiloBuilder siloBuilder)
        {
            TestSilo.Configure(siloBuilder);
            siloBuilder.AddDoozer(store =>
            {
                store.InMemory = true;
                store.FirstVoters = Voters;
                store.SilosStopInTurn = true;
            });
            siloBuilder.Services.AddDoozerClient();
        }

        public void Configure(IConfiguration configuration, IClientBuilder clientBuilder) => clientBuilder.UseDoozer();
    }
}
