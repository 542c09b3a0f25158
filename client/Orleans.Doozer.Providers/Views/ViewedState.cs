using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>
/// The state that a grain class declares. Its names come from the class, because a misspelled one would give an empty view and
/// no error.
/// </summary>
internal sealed record ViewedState(DoozerGrainStorage Storage, DoozerClient Client, StateSource Source)
{
    // Orleans stores the state of every Grain<T> under this name.
    private const string InheritedName = "state";

    /// <exception cref="OrleansConfigurationException">The class has no such state that a view can read.</exception>
    public static ViewedState Find<TState>(IServiceProvider services, Type grain, string subject)
    {
        if (!grain.IsAssignableTo(typeof(IGrain)) || grain.IsAbstract || grain.IsGenericType)
        {
            throw Refuse("it is an interface, is abstract or generic, or is no grain. Name a concrete grain class");
        }

        var injected = ListInjected<TState>(grain).Distinct().ToList();
        var isInherited = grain.IsAssignableTo(typeof(Grain<TState>));
        var count = injected.Count + (isInherited ? 1 : 0);
        if (count != 1)
        {
            throw Refuse($"it has {count} states of the type {typeof(TState)}. It needs exactly one, as Grain<T> or as an "
                + "IPersistentState<T> in its constructor. Event logs and transactional states are not supported");
        }

        if (!isInherited && !IsBuiltIn(services.GetRequiredService<IPersistentStateFactory>()))
        {
            throw Refuse("a custom IPersistentStateFactory may store its state elsewhere. Remove that factory");
        }

        var (name, storageName) = isInherited
            ? (InheritedName, grain.GetCustomAttribute<Providers.StorageProviderAttribute>(inherit: true)?.ProviderName)
            : injected[0];
        var storage = string.IsNullOrWhiteSpace(storageName)
            ? services.GetService<IGrainStorage>()
            : services.GetKeyedService<IGrainStorage>(storageName);
        if (storage is not DoozerGrainStorage { Doozer: DoozerClient client } own)
        {
            throw Refuse($"its storage '{storageName ?? "Default"}' is missing or is not Doozer's. Add it with "
                + "AddDoozerGrainStorage, and decorate neither it nor its IDoozer");
        }

        return new(own, client, new(own.Files, services.GetRequiredService<GrainTypeResolver>().GetGrainType(grain), name));

        OrleansConfigurationException Refuse(string cause) =>
            new($"The silo cannot start, because {subject} cannot use the class {grain}: {cause}.");
    }

    private static IEnumerable<(string Name, string? Storage)> ListInjected<TState>(Type grain) =>
        from constructor in grain.GetConstructors()
        from parameter in constructor.GetParameters()
        where parameter.ParameterType == typeof(IPersistentState<TState>)
        from declared in parameter.GetCustomAttributes<PersistentStateAttribute>()
        select (string.IsNullOrEmpty(declared.StateName) ? parameter.Name! : declared.StateName, (string?)declared.StorageName);

    // The Streaming package wraps Orleans' factory.
    private static bool IsBuiltIn(IPersistentStateFactory factory) =>
        factory.GetType() == typeof(PersistentStateFactory) || factory is IUnchangedStateFactory;
}
