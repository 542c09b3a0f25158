using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>A state that a grain class declares.</summary>
/// <param name="Class">The state's class.</param>
/// <param name="Name">The state's name.</param>
/// <param name="StorageName">The name of its storage, which is empty for the default one.</param>
/// <param name="IsInjected">Whether it is an <see cref="IPersistentState{TState}"/>.</param>
internal sealed record StateDeclaration(Type Class, string Name, string? StorageName, bool IsInjected)
{
    // Orleans stores the state of every Grain<T> under this name.
    private const string InheritedName = "state";

    public static IEnumerable<StateDeclaration> List(Type grain) => ListInherited(grain).Concat(ListInjected(grain)).Distinct();

    public IGrainStorage? FindStorage(IServiceProvider services) => string.IsNullOrWhiteSpace(StorageName)
        ? services.GetService<IGrainStorage>()
        : services.GetKeyedService<IGrainStorage>(StorageName);

    private static IEnumerable<StateDeclaration> ListInherited(Type grain)
    {
        for (var type = grain; type is not null; type = type.BaseType)
        {
            if (IsConstructedFrom(type, typeof(Grain<>)))
            {
                var storage = grain.GetCustomAttribute<Providers.StorageProviderAttribute>(inherit: true)?.ProviderName;
                yield return new(type.GenericTypeArguments[0], InheritedName, storage, IsInjected: false);
            }
        }
    }

    private static IEnumerable<StateDeclaration> ListInjected(Type grain) =>
        from constructor in grain.GetConstructors()
        from parameter in constructor.GetParameters()
        where IsConstructedFrom(parameter.ParameterType, typeof(IPersistentState<>))
        from declared in parameter.GetCustomAttributes<PersistentStateAttribute>()
        let name = string.IsNullOrEmpty(declared.StateName) ? parameter.Name! : declared.StateName
        select new StateDeclaration(parameter.ParameterType.GenericTypeArguments[0], name, declared.StorageName, IsInjected: true);

    private static bool IsConstructedFrom(Type type, Type definition) =>
        type.IsConstructedGenericType && type.GetGenericTypeDefinition() == definition;
}
