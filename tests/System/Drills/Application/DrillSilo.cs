using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Configures a storage or routing silo in one of the two ways that the manual describes.</summary>
internal static class DrillSilo
{
    /// <summary>Applies a plan. <c>UseEmbeddedDoozer</c> takes its addresses and its secret from the variables.</summary>
    public static ISiloBuilder Apply(this ISiloBuilder silo, NodePlan plan)
    {
        if (plan.Hosts.HasFlag(Hosts.Embedded))
        {
            silo.UseEmbeddedDoozer();
        }
        else
        {
            MakeIndividualCalls(silo, plan);
        }

        if (plan.ConnectTimeoutSeconds is { } seconds)
        {
            silo.Configure<ConnectionOptions>(connections => connections.OpenConnectionTimeout = TimeSpan.FromSeconds(seconds));
        }

        return silo.Configure<DoozerOptions>(store => ConfigureStore(store, plan));
    }

    private static void MakeIndividualCalls(ISiloBuilder silo, NodePlan plan)
    {
        var secret = plan.Hosts.HasFlag(Hosts.Secret) ? Environment.GetEnvironmentVariable("DOOZER_SECRET") : null;
        silo.ConfigureEndpoints(IPAddress.Parse(plan.Host), plan.Port + 10_000, plan.Port + 20_000)
            .Configure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = ("local", "drill"));
        if (plan.Table is null)
        {
            silo.UseDoozerClustering(
                NodePlan.RegisterOf(plan.Address), plan.Peers.Select(NodePlan.RegisterOf), plan.RegisterData, secret);
        }
        else
        {
            silo.UseDoozerMembership(plan.Table);
        }

        if (plan.Role == Role.Storage)
        {
            silo.AddDoozer(store => store.DataDirectory = plan.IsInMemory ? null : plan.Data);
            silo.AddDoozerEndpoints(endpoints =>
            {
                endpoints.Listen = plan.Address;
                endpoints.Web = plan.HasWeb ? plan.Web : null;
                endpoints.Insecure = secret is null || plan.Table is not null;
            });
            silo.Services.AddHealthChecks().AddDoozerNode();
        }

        silo.AddDoozerGrainStorageAsDefault(storage => storage.Encrypt = plan.Hosts.HasFlag(Hosts.Encryption));
        silo.UseDoozerReminderService();
        silo.Services.AddDoozerClient();
    }

    private static void ConfigureStore(DoozerOptions store, NodePlan plan)
    {
        Array.ForEach(plan.OtherStores, store.Stores.Add);
        store.InMemory = plan.IsInMemory;
        store.Zone = plan.Zone;
        store.Voters = plan.Voters ?? store.Voters;
        store.FirstVoters = plan.FirstVoters ?? store.FirstVoters;
        store.History = plan.History ?? store.History;
        store.MaxStoreBytes = plan.MaxStoreBytes ?? store.MaxStoreBytes;
        if (plan.VoterTimeoutSeconds is { } seconds)
        {
            store.VoterTimeout = TimeSpan.FromSeconds(seconds);
        }

        if (plan.ElectionTimeoutMs is { } milliseconds)
        {
            store.Times = ConsensusTimes.ForElectionTimeout(milliseconds);
        }
    }
}
