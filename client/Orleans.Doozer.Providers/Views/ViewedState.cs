using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>
/// The state that a view reads. Its names come from the grain class, because a misspelled one would give an empty view and no
/// error.
/// </summary>
/// <param name="Storage">The state's storage.</param>
/// <param name="Client">The client of that storage.</param>
/// <param name="Source">The state's files.</param>
/// <param name="Gate">The storage through which the grains reach the other, if there is one.</param>
internal sealed record ViewedState(DoozerGrainStorage Storage, DoozerClient Client, StateSource Source, IGatedStorage? Gate)
{
    /// <exception cref="OrleansConfigurationException">The class has no such state that a view can read.</exception>
    public static ViewedState Find<TState>(IServiceProvider services, Type grain, string subject)
    {
        if (!grain.IsAssignableTo(typeof(IGrain)) || grain.IsAbstract || grain.IsGenericType)
        {
            throw Refuse("it is an interface, is abstract or generic, or is no grain. Name a concrete grain class");
        }

        var states = StateDeclaration.List(grain).Where(static state => state.Class == typeof(TState)).ToList();
        if (states is not [var declared])
        {
            throw Refuse($"it has {states.Count} states of the type {typeof(TState)}. It needs exactly one, as Grain<T> or as an "
                + "IPersistentState<T> in its constructor. Event logs and transactional states are not supported");
        }

        if (declared.IsInjected && !IsBuiltIn(services.GetRequiredService<IPersistentStateFactory>()))
        {
            throw Refuse("a custom IPersistentStateFactory may store its state elsewhere. Remove that factory");
        }

        var storage = declared.FindStorage(services);
        var gate = storage as IGatedStorage;
        if ((gate?.Inner ?? storage) is not DoozerGrainStorage { Doozer: DoozerClient client } own)
        {
            throw Refuse($"its storage '{declared.StorageName ?? "Default"}' is missing or is not Doozer's. Add it with "
                + "AddDoozerGrainStorage, and decorate neither it nor its IDoozer");
        }

        var type = services.GetRequiredService<GrainTypeResolver>().GetGrainType(grain);
        var source = new StateSource(own.Files, type, declared.Name) { Rivals = [.. ListRivals(services, type, declared, storage)] };
        return new(own, client, source, gate);

        OrleansConfigurationException Refuse(string cause) =>
            new($"The silo cannot start, because {subject} cannot use the class {grain}: {cause}.");
    }

    public static IEnumerable<Type> ListGrainClasses(IServiceProvider services) =>
        services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes;

    private static IEnumerable<GrainType> ListRivals(
        IServiceProvider services, GrainType type, StateDeclaration declared, IGrainStorage? storage)
    {
        var resolver = services.GetRequiredService<GrainTypeResolver>();
        return
            from grain in ListGrainClasses(services)
            let other = resolver.GetGrainType(grain)
            where $"{other}".StartsWith($"{type}/", StringComparison.Ordinal)
            where StateDeclaration.List(grain).Any(state => state.Name == declared.Name && state.FindStorage(services) == storage)
            select other;
    }

    // The Streaming package wraps Orleans' factory.
    private static bool IsBuiltIn(IPersistentStateFactory factory) =>
        factory.GetType() == typeof(PersistentStateFactory) || factory is IUnchangedStateFactory;
}
