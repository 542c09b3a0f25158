using System.Net;
using Orleans.Doozer.Embedded;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Journal;

namespace Doozer.Silo;

/// <summary>Lets a node take the place of a stopped storage silo of <c>UseEmbeddedDoozer</c>.</summary>
internal static class StoppedSilo
{
    /// <summary>Determines whether a silo runs at an address.</summary>
    /// <remarks>
    /// A routing silo has no register, and a storage silo that waits for its peers has not opened its silo port.
    /// </remarks>
    public static async Task<bool> IsRunningAsync(SiloAddresses silo, SiloSettings settings, CancellationToken stop) =>
        await PeerProbe.IsListeningAsync(silo.Register, settings.ProbeTimeout, stop)
        || await PeerProbe.IsListeningAsync($"{silo.Host}:{silo.SiloPort}", settings.ProbeTimeout, stop);

    /// <summary>Adds the silo's ports, peers and stores to settings that already have its directory and cluster name.</summary>
    /// <exception cref="SettingsException">The silo is running.</exception>
    /// <exception cref="JournalException">The directory is locked or damaged.</exception>
    public static async Task<SiloSettings> TakePlaceAsync(
        SiloSettings settings, SiloSection section, SiloPlan plan, CancellationToken stop)
    {
        // A node whose address is a name binds its ports on any machine, so a free port does not show that the silo has stopped.
        if (await IsRunningAsync(plan.Self, settings, stop))
        {
            throw new SettingsException($"not started, because a silo or another doozerd is running at {plan.Self}; "
                + "stop all silos of the application first");
        }

        var existing = ListStores(plan.DataDirectory!);
        var served = new ServedSilo(
            section.PathOf(Setting.Address), section.PathOf(Setting.Peers), section.GrainPrefix, existing);
        var name = HostAddress.Parse(served.AddressSetting, plan.Self.ToString(), plan.Self.Port);
        settings = settings with
        {
            Served = served with { HistoryBytes = section.HistoryBytes },
            Name = name,
            Address = plan.Advertised,
            Listen = new(plan.Listen, plan.Self.Port),
            SiloPort = plan.Self.SiloPort,
            GatewayPort = plan.Self.GatewayPort,
            RegisterPort = plan.Self.RegisterPort,
            Attach = [.. plan.Peers.Select(peer => HostAddress.Parse(served.PeersSetting, peer.Register, peer.RegisterPort))],
            Identity = plan.Identity,
            OrleansIdentity = plan.Identity,
            Web = ChooseWeb(settings.Web, name, new(plan.Listen, plan.Self.WebPort)),
            Stores = ChooseStores(existing, settings.Stores),
            VoterTimeout = TimeSpan.Zero,
        };
        return settings.Validate();
    }

    private static List<string> ListStores(string directory)
    {
        if (!JournalFile.Exists(directory))
        {
            return [];
        }

        using var data = DataDirectory.Open(directory);
        return new StoppedJournal(data).ListStores();
    }

    private static List<string> ChooseStores(List<string> existing, IReadOnlyList<string> listed)
    {
        // An application may lack the default store, which doozerd lists even without --stores.
        var stores = existing.Count > 0 && listed is [DoozerOptions.DefaultStore] ? existing : listed.Union(existing);
        return [.. stores.OrderBy(store => store != DoozerOptions.DefaultStore)];
    }

    private static WebSettings? ChooseWeb(WebSettings? web, ServerAddress node, IPEndPoint endpoint)
    {
        if (web is null)
        {
            return null;
        }

        web = web with { HostNames = [node.Host, .. web.HostNames] };
        if (!web.IsDefault)
        {
            return web;
        }

        return web with { Name = node with { Port = endpoint.Port }, Address = endpoint, IsDefault = false };
    }
}
