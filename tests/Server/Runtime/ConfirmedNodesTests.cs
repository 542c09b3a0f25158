using System.Collections.Immutable;
using System.Net;
using System.Reflection;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Metadata;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class ConfirmedNodesTests
{
    [Fact]
    public void Silo_WhoseManifestHasNotArrived_IsNotListedToClients()
    {
        ClusterMember[] silos = [Member("A", 1), Member("B", 2)];
        var properties = new GrainProperties(ImmutableDictionary.Create<string, string>(StringComparer.Ordinal));
        var storage = new GrainManifest(
            ImmutableDictionary.Create<GrainType, GrainProperties>().Add(GrainNames.TypeOf(GrainNames.Store, true), properties),
            ImmutableDictionary.Create<GrainInterfaceType, GrainInterfaceProperties>());
        var members = new ClusterMembershipSnapshot(silos.ToImmutableDictionary(silo => silo.SiloAddress), default);
        var manifest = new ClusterManifest(default, silos[..1].ToImmutableDictionary(silo => silo.SiloAddress, _ => storage));

        var locator = new NodeLocator(
            Returning<IClusterMembershipService>(members), manifests: Returning<IClusterManifestProvider>(manifest));

        Assert.Equal(2, locator.ActiveNodes().Count);
        Assert.Equal("A", Assert.Single(locator.ConfirmedNodes()).Value);
    }

    private static ClusterMember Member(string name, int port) =>
        new(SiloAddress.New(IPAddress.Loopback, port, 1), SiloStatus.Active, name);

    private static T Returning<T>(object value)
    {
        var proxy = DispatchProxy.Create<T, Constant>();
        ((Constant)(object)proxy!).Value = value;
        return proxy;
    }

    public class Constant : DispatchProxy
    {
        public object? Value { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Value;
    }
}
