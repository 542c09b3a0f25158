using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer;

/// <summary>The silo that a <see cref="MembershipMonitor"/> protects.</summary>
internal interface IMonitoredSilo
{
    SiloAddress Address { get; }

    /// <summary>Gets the version of Orleans' view of the membership, which includes the gossip of other silos.</summary>
    long Version { get; }

    /// <summary>Gets a token that is canceled when the silo begins to stop.</summary>
    CancellationToken Stopping { get; }

    /// <summary>Stops the silo as Orleans stops one that was declared dead.</summary>
    void Terminate(string reason);
}

/// <summary>The silo of this process. Its services depend on the membership table, so they are resolved on use.</summary>
internal sealed class MonitoredSilo(IServiceProvider services) : IMonitoredSilo
{
    // These public types are in Orleans' server package, which a client must not depend on.
    private const string MembershipInterface = "Orleans.Runtime.IClusterMembershipService, Orleans.Runtime";
    private const string SnapshotClass = "Orleans.Runtime.ClusterMembershipSnapshot, Orleans.Runtime";
    private const string HandlerInterface = "Orleans.Runtime.IFatalErrorHandler, Orleans.Runtime";

    public SiloAddress Address => services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    public long Version
    {
        get
        {
            var contract = Type.GetType(MembershipInterface, throwOnError: true)!;
            var snapshot = contract.GetProperty("CurrentSnapshot")!.GetValue(services.GetRequiredService(contract));
            var version = Type.GetType(SnapshotClass, throwOnError: true)!.GetProperty("Version")!.GetValue(snapshot);
            return ((MembershipVersion)version!).Value;
        }
    }

    public CancellationToken Stopping => services.GetRequiredService<IServiceLifecycle>().Stopping.Token;

    public void Terminate(string reason)
    {
        var contract = Type.GetType(HandlerInterface, throwOnError: true)!;
        var onFatalException = contract.GetMethod("OnFatalException")!
            .CreateDelegate<Action<object?, string?, Exception?>>(services.GetRequiredService(contract));
        onFatalException(nameof(MembershipMonitor), reason, null);
    }
}
