using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>
/// Three nodes and a routing silo. Tests choose the membership by which the nodes judge callers, because a silo that Orleans
/// declares dead learns that at once, and stops.
/// </summary>
public sealed class ForgedMembership : IAsyncLifetime
{
    private readonly ConcurrentDictionary<SiloAddress, bool> _readers = [];
    private volatile ClusterMembershipSnapshot _forged = new(ImmutableDictionary<SiloAddress, ClusterMember>.Empty, default);

    public DoozerTestCluster Cluster { get; private set; } = null!;

    public IServiceProvider RoutingSilo { get; private set; } = null!;

    public static SiloAddress AddressOf(IServiceProvider silo) => silo.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    /// <summary>Makes the nodes see a membership with only this silo.</summary>
    public void List(SiloAddress silo, SiloStatus status)
    {
        _readers.Clear();
        _forged = new(_forged.Members.Clear().Add(silo, new(silo, status, "")), default);
    }

    /// <summary>Determines whether a silo has reread the membership table since the last <see cref="List"/>.</summary>
    public bool HasReread(SiloAddress silo) => _readers.ContainsKey(silo);

    public async Task InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(3, options => options.ConfigureSilo = silo => Replace(silo.Services));
        RoutingSilo = (await Cluster.AddRoutingSiloAsync()).ServiceProvider;
    }

    public async Task DisposeAsync()
    {
        List(AddressOf(RoutingSilo), SiloStatus.Active);
        await Cluster.DisposeAsync();
    }

    private void Replace(IServiceCollection services)
    {
        var create = services.Last(service => service.ServiceType == typeof(IClusterMembershipService)).ImplementationFactory!;
        services.AddSingleton<IClusterMembershipService>(silo => ViewOf(silo, isForged: false));
        services.AddSingleton(silo => new DeadSilos(ViewOf(silo, isForged: true)));

        View ViewOf(IServiceProvider silo, bool isForged) =>
            new(this, (IClusterMembershipService)create(silo), AddressOf(silo), isForged);
    }

    private sealed class View(ForgedMembership owner, IClusterMembershipService real, SiloAddress self, bool isForged)
        : IClusterMembershipService
    {
        public ClusterMembershipSnapshot CurrentSnapshot => isForged ? owner._forged : real.CurrentSnapshot;

        public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => real.MembershipUpdates;

        public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default)
        {
            if (minimumVersion == default)
            {
                owner._readers[self] = true;
            }

            return real.Refresh(minimumVersion, cancellationToken);
        }

        public Task<bool> TryKill(SiloAddress siloAddress) => real.TryKill(siloAddress);
    }
}
