using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>Follows the fields of an application's objects, also through collections, tuples, delegates and timers.</summary>
internal static class ObjectGraph
{
    private const BindingFlags DeclaredFields =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // A grain can reach the large caches of its services. Its own fields are the nearest, so they are searched first.
    private const int MaxGrainObjects = 10_000;

    private static readonly string[] Libraries = ["System", "Microsoft.", "Newtonsoft.", "Orleans."];

    /// <summary>Determines whether a grain or its timers refer to a state, or to an object in it, other than through Orleans.</summary>
    public static bool Overlap(object grain, object? timers, object state)
    {
        Assembly[] own = [grain.GetType().Assembly, state.GetType().Assembly];
        var parts = Walk(state, own).Where(part => IsData(part, own)).ToHashSet(ReferenceEqualityComparer.Instance);
        return Walk(new[] { grain, timers }, own).Take(MaxGrainObjects).Any(parts.Contains);
    }

    /// <summary>Lists the nearest objects to which a grain refers.</summary>
    public static IEnumerable<object> ListReachable(object grain) => Walk(grain, [grain.GetType().Assembly]).Take(MaxGrainObjects);

    private static IEnumerable<object> Walk(object root, Assembly[] own)
    {
        var fields = new Dictionary<Type, FieldInfo[]>();
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { root };
        var queue = new Queue<object>([root]);
        while (queue.TryDequeue(out var current))
        {
            yield return current;
            var type = current.GetType();
            if (!fields.TryGetValue(type, out var declared))
            {
                declared = [.. ListFields(type, own)];
                fields.Add(type, declared);
            }

            foreach (var child in ListChildren(current, declared))
            {
                if (child is not (null or string) && seen.Add(child))
                {
                    queue.Enqueue(child);
                }
            }
        }
    }

    private static IEnumerable<object?> ListChildren(object parent, FieldInfo[] fields)
    {
        if (parent is Array array && MayRefer(array.GetType().GetElementType()!))
        {
            return array.Cast<object?>();
        }

        if (parent is Delegate function)
        {
            return function.GetInvocationList().Select(static each => each.Target);
        }

        return fields.Select(field => field.GetValue(parent));
    }

    private static IEnumerable<FieldInfo> ListFields(Type type, Assembly[] own)
    {
        for (var level = type; level is not null; level = level.BaseType)
        {
            if (!IsApplications(level, own) && !IsContainer(level))
            {
                continue;
            }

            foreach (var field in level.GetFields(DeclaredFields).Where(static field => MayRefer(field.FieldType)))
            {
                yield return field;
            }
        }
    }

    // Unrelated collections share their comparers and their empty arrays.
    private static bool IsData(object part, Assembly[] own)
    {
        if (part is Array array)
        {
            return array.Length > 0;
        }

        return part is IEnumerable || IsApplications(part.GetType(), own);
    }

    private static bool MayRefer(Type type) => !type.IsPrimitive && !type.IsEnum && !type.IsPointer && type != typeof(string);

    private static bool IsContainer(Type type) =>
        type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true
        || type.IsAssignableTo(typeof(ITuple))
        || type.IsAssignableTo(typeof(IGrainTimer));

    private static bool IsApplications(Type type, Assembly[] own)
    {
        // A state can itself be a list or a dictionary.
        if (type.Assembly != typeof(object).Assembly && own.Contains(type.Assembly))
        {
            return true;
        }

        var name = type.Assembly.FullName!;
        return !Array.Exists(Libraries, prefix => name.StartsWith(prefix, StringComparison.Ordinal));
    }
}
