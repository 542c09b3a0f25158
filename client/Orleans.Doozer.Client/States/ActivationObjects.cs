using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Core;

namespace Orleans.Doozer;

/// <summary>Finds what an activation has built on its states, which a new object in their place would break.</summary>
internal static class ActivationObjects
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ConcurrentDictionary<Type, bool> ActivationCode = [];

    /// <summary>Determines whether a grain's class has its own <c>OnActivateAsync</c>.</summary>
    public static bool HasActivationCode(IGrainContext activation) =>
        activation.GrainInstance is IGrainBase grain && ActivationCode.GetOrAdd(grain.GetType(), static type =>
        {
            var map = type.GetInterfaceMap(typeof(IGrainBase));
            var index = Array.FindIndex(map.InterfaceMethods, static method => method.Name == nameof(IGrainBase.OnActivateAsync));
            return map.TargetMethods[index].DeclaringType!.Assembly != typeof(Grain).Assembly;
        });

    /// <summary>Returns a grain's states, including those of its own helper objects.</summary>
    public static List<IStorage> ListStates(IGrainContext activation)
    {
        if (activation.GrainInstance is not { } grain)
        {
            return [];
        }

        // The walk does not enter Orleans' classes, one of which has the state of a Grain<T>.
        var states = ObjectGraph.ListReachable(grain).OfType<IStorage>().ToHashSet<object>(ReferenceEqualityComparer.Instance);
        for (var level = grain.GetType(); level is not null; level = level.BaseType)
        {
            var values = level.GetFields(Members | BindingFlags.DeclaredOnly).Select(field => field.GetValue(grain));
            states.UnionWith(values.OfType<IStorage>());
        }

        return [.. states.Cast<IStorage>()];
    }

    /// <summary>Returns the objects that a state has in memory. There is one, unless its class has several state types.</summary>
    public static IEnumerable<object?> ValuesOf(IStorage state) =>
        from contract in state.GetType().GetInterfaces()
        where contract.IsGenericType && contract.GetGenericTypeDefinition() == typeof(IStorage<>)
        select contract.GetProperty(nameof(IStorage<>.State))!.GetValue(state);

    /// <summary>Determines whether a grain or one of its timers refers to a state, or to an object in it.</summary>
    public static bool ReferTo(IGrainContext activation, object? state)
    {
        if (activation.GrainInstance is not { } grain || state is null)
        {
            return false;
        }

        // Orleans has no public list of an activation's timers. Without the list, any of them may refer to the state.
        return activation.GetType().GetProperty("Timers", Members) is not { } timers
            || ObjectGraph.Overlap(grain, timers.GetValue(activation), state);
    }
}
