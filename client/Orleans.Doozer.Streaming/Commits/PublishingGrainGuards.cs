using System.Diagnostics.CodeAnalysis;
using Orleans.Metadata;

namespace Orleans.Doozer.Streaming;

/// <summary>Guards each <see cref="PublishingGrain{TState}"/> before the constructor of its base class adds the state.</summary>
internal sealed class PublishingGrainGuards(GrainClassMap classes) : IConfigureGrainContextProvider, IConfigureGrainContext
{
    public bool TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        configurator = this;
        classes.TryGetGrainClass(grainType, out var type);
        for (; type is not null; type = type.BaseType)
        {
            if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(PublishingGrain<>))
            {
                return true;
            }
        }

        return false;
    }

    public void Configure(IGrainContext context) => StateGuard.AddTo(context);
}
