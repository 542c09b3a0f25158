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
    private readonly SiloMembers _members = new(services);

    public SiloAddress Address => services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    public long Version => _members.ReadMembershipVersion();

    public CancellationToken Stopping => services.GetRequiredService<IServiceLifecycle>().Stopping.Token;

    public void Terminate(string reason) => _members.Terminate(nameof(MembershipMonitor), reason);
}
