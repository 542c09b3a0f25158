using Orleans.GrainDirectory;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>
/// A grain directory that stores nothing and makes no remote calls, so another silo's death never deactivates a voter. A lookup
/// finds nothing, which leaves the choice to <see cref="AcceptorQuorumPlacementDirector"/>. A registration on the wrong silo
/// fails, and Orleans then forwards the grain's messages.
/// </summary>
internal sealed class NodeGrainDirectory(NodeLocator nodes) : IGrainDirectory
{
    public const string Name = "doozer-nodes";

    public Task<GrainAddress?> Register(GrainAddress address) => Task.FromResult<GrainAddress?>(OwnerOf(address));

    public Task<GrainAddress?> Register(GrainAddress address, GrainAddress? previousAddress) => Register(address);

    public Task<GrainAddress?> Lookup(GrainId grainId) => Task.FromResult<GrainAddress?>(null);

    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;

    private GrainAddress OwnerOf(GrainAddress address)
    {
        var owner = nodes.Locate(address.GrainId);

        // A correct address must be returned unchanged. A different activation id would make Orleans register it repeatedly.
        return owner.Equals(address.SiloAddress)
            ? address
            : new GrainAddress { GrainId = address.GrainId, SiloAddress = owner };
    }
}
