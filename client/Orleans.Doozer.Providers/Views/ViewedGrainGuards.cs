using System.Diagnostics.CodeAnalysis;
using Orleans.Metadata;

namespace Orleans.Doozer;

/// <summary>Guards the activations whose writes a view or a unique key can refuse.</summary>
internal sealed class ViewedGrainGuards(IEnumerable<ViewRegistration> registrations, GrainClassMap classes)
    : IConfigureGrainContextProvider, IConfigureGrainContext
{
    public bool TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        configurator = this;
        return classes.TryGetGrainClass(grainType, out var grain) && registrations.Any(each => each.Grain == grain);
    }

    public void Configure(IGrainContext context) => StateGuard.AddTo(context);
}
