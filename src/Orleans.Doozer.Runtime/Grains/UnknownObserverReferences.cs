using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;
using Orleans.GrainReferences;
using Orleans.Metadata;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Reads a reference to a client's object as an <see cref="IDirectoryObserver"/> if this silo does not know its interface.
/// Orleans sends the interface that the client created the reference with, which may be derived from that one. It asks this
/// provider last.
/// </summary>
internal sealed class UnknownObserverReferences(IServiceProvider services, GrainInterfaceTypeResolver interfaces)
    : IGrainReferenceActivatorProvider, IGrainReferenceActivator
{
    private readonly GrainInterfaceType _observer = interfaces.GetGrainInterfaceType(typeof(IDirectoryObserver));

    public bool TryGet(GrainType grainType, GrainInterfaceType interfaceType, out IGrainReferenceActivator activator)
    {
        activator = this;
        return grainType.IsClient() && interfaceType != _observer;
    }

    // The activator depends on all providers, so it cannot be a parameter of the constructor.
    public GrainReference CreateReference(GrainId grainId) =>
        services.GetRequiredService<GrainReferenceActivator>().CreateReference(grainId, _observer);
}
