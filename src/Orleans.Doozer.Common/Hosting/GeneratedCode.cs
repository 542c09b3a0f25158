using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Orleans.Doozer;

/// <summary>
/// Registers the grains and serializers that Orleans has generated for a library. Orleans finds them through attributes that its
/// generator adds to a host in C#, and a host in F# or Visual Basic has none. Orleans ignores a repeated registration.
/// </summary>
internal static class GeneratedCode
{
    /// <summary>Registers the assemblies of some types, and that of the public contracts.</summary>
    public static void AddTo(IServiceCollection services, params Type[] types)
    {
        // The first call of AddSerializer scans the loaded assemblies, so it must remain Orleans' own call.
        var serializer = new SerializerBuilder(services);
        foreach (var type in types.Append(typeof(IDoozer)))
        {
            serializer.AddAssembly(type.Assembly);
        }
    }

    private sealed record SerializerBuilder(IServiceCollection Services) : ISerializerBuilder;
}
