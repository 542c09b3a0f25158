using System.Collections;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Hashes the content of a value, so that it can be compared with its copy.</summary>
internal static class Digest
{
    private const int MaxDepth = 3;

    public static int Of(object? value, GivenSettings settings) => Of(value, settings, depth: 0);

    private static int Of(object? value, GivenSettings settings, int depth)
    {
        if (value is null || depth > MaxDepth)
        {
            return 0;
        }

        if (value is string || (value is not IEnumerable && settings.IsScalar(value.GetType())))
        {
            return value.GetHashCode();
        }

        // The sum does not depend on the order of a set.
        return ListParts(value, settings).Aggregate(1, (sum, part) => sum + HashCode.Combine(Of(part, settings, depth + 1)));
    }

    private static IEnumerable<object?> ListParts(object value, GivenSettings settings)
    {
        if (value is IEnumerable items)
        {
            return items.Cast<object?>();
        }

        // A computed property may depend on the time.
        var properties = (settings.Resolver.ResolveContract(value.GetType()) as JsonObjectContract)?.Properties;
        return properties?
            .Where(property => property is { Readable: true, Writable: true, Ignored: false })
            .Select(property => property.ValueProvider!.GetValue(value)) ?? [];
    }
}
