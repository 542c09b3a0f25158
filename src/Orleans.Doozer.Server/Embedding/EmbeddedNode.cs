using System.ComponentModel;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Embedded;

/// <summary>Implements the server's part of <c>UseEmbeddedDoozer</c>. This type is infrastructure, and may change.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EmbeddedNode
{
    /// <summary>Adds membership and, on a storage silo, the store with its ports and health checks.</summary>
    /// <returns>Whether the silo is a storage silo.</returns>
    /// <exception cref="OrleansConfigurationException">A setting is invalid, or the silo already has membership.</exception>
    public static bool AddTo(ISiloBuilder builder, string sectionName)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder.Services.Any(service => service.ServiceType == typeof(IMembershipTable) && !service.IsKeyedService))
        {
            throw new OrleansConfigurationException(StartupCheck.OtherMembership);
        }

        var host = builder.Services.Select(service => service.ImplementationInstance).OfType<IHostEnvironment>().LastOrDefault();
        var settings = new SiloSection(builder.Configuration, sectionName);
        var machine = Machine.Read(host?.ContentRootPath);
        if (Deployment.IsDeployed(host))
        {
            machine = machine with { DeployedEnvironment = host?.EnvironmentName ?? Environments.Production };
        }

        var plan = SiloPlan.CreateOrDefer(settings, machine);
        plan = plan with { ReplacesDamaged = settings.ReplaceDamaged };
        AddMembership(builder, settings, plan);
        FilteredSiloLifecycle.AddTo(builder.Services);
        StartupSignals.AddTo(builder.Services);
        builder.Services.AddSingleton(plan).AddSingleton(StateEncoding.Read(builder.Configuration.GetSection(sectionName)));
        StartupCheck.AddTo(builder.Services, settings, plan, machine.Variables);
        if (plan.DataDirectory is not null)
        {
            AddStore(builder, settings, plan);
        }

        if (settings.GrainPrefix)
        {
            builder.UseDoozerGrainPrefix();
        }

        return plan.DataDirectory is not null;
    }

    private static void AddMembership(ISiloBuilder builder, SiloSection settings, SiloPlan plan)
    {
        var isStandalone = settings.Peers.Count == 0 && IPAddress.IsLoopback(plan.Advertised);
        builder.UseDoozerClustering(
            ListenAt(plan, plan.Self.RegisterPort), plan.Peers.Select(peer => peer.Register), directory: null);
        builder.Configure<DoozerClusteringOptions>(clustering =>
        {
            clustering.AdvertisedAddress = plan.Self.Register;
            clustering.Identity = plan.Identity;
            clustering.IsStandalone = isStandalone;
            clustering.ListSetting = settings.PathOf(Setting.Peers);
            clustering.ListenRemedy = $"This port follows from {settings.PathOf(Setting.Address)}, which is "
                + $"{plan.Self}. Choose another port there, or stop the silo or doozerd that uses it";
            clustering.CredentialsRemedy =
                $"give every silo the same {settings.PathOf(Setting.Secret)} or DOOZER_SECRET";
            clustering.NameOf = register =>
                plan.Peers.Append(plan.Self).FirstOrDefault(silo => silo.Register == register)?.ToString() ?? register;
        });
    }

    private static void AddStore(ISiloBuilder builder, SiloSection settings, SiloPlan plan)
    {
        var historyBytes = settings.HistoryBytes;
        var isTemporary = settings.Temporary;
        builder.AddDoozer(store =>
        {
            store.DataDirectory = plan.DataDirectory;
            store.HistoryBytes = historyBytes ?? store.HistoryBytes;
            store.IsTemporary |= isTemporary;
            store.TemporarySetting = settings.NameOf(Setting.Temporary);
        });
        builder.AddDoozerEndpoints(endpoints =>
        {
            endpoints.Section = settings.Name;
            endpoints.Listen = ListenAt(plan, plan.Self.Port);
            endpoints.Advertise = plan.Self.ToString();
            endpoints.Web = ListenAt(plan, plan.Self.WebPort);
        });
        builder.Services.AddHealthChecks().AddDoozerNode();
        if (plan.ReplacesDamaged)
        {
            StartToken.AddTo(builder.Services);
        }
    }

    private static string ListenAt(SiloPlan plan, int port) => new IPEndPoint(plan.Listen, port).ToString();
}
