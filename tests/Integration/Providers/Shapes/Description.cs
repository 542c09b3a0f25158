using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Newtonsoft.Json.Linq;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>Describes a value field by field, with its classes, comparers and shared objects. It uses no serializer.</summary>
internal sealed class Description
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly Dictionary<object, int> _seen = new(ReferenceEqualityComparer.Instance);

    public static string Of(object? value) => new Description().Describe(value);

    private static bool IsUnordered(Type type) => type.Name is "ImmutableHashSet`1" or "ImmutableDictionary`2"
        or "ConcurrentDictionary`2" or "ConcurrentBag`1";

    // The class of a collection expression or a query cannot be created, so it comes back as a list.
    private static string Name(Type type) =>
        type.Name.StartsWith('<') || type.Namespace == "System.Linq" ? typeof(List<>).Name : type.Name;

    private static IEnumerable<FieldInfo> ListFields(Type? type) =>
        type is null ? [] : [.. ListFields(type.BaseType), .. type.GetFields(Declared)];

    private string Describe(object? value) => value switch
    {
        null => "null",
        string text => $"\"{text}\"",
        decimal number => number.ToString("G29", CultureInfo.InvariantCulture),
        DateTime time => $"{time.Ticks} {time.Kind}",
        DateTimeOffset time => $"{time:O}",
        TimeOnly time => $"{time:O}",
        Uri uri => uri.OriginalString,
        GrainReference grain => $"{grain.GrainId} {grain.InterfaceType}",
        GrainId id => $"{id.IsDefault} {id}",
        System.Net.IPAddress address => $"{address}",
        JToken token => $"{token}",
        ValueType when RuntimeHelpers.Equals(value, RuntimeHelpers.GetUninitializedObject(value.GetType())) =>
            $"default({value.GetType().Name})",
        IFormattable or bool or System.Net.IPEndPoint or GuidId => FormattableString.Invariant($"{value.GetType().Name} {value}"),
        IEnumerable items => DescribeItems(items),
        _ => DescribeFields(value),
    };

    private string DescribeItems(IEnumerable items)
    {
        if (items is IList { IsReadOnly: false } and not Array { Length: 0 } && !_seen.TryAdd(items, _seen.Count))
        {
            return $"#{_seen[items]}";
        }

        var type = items.GetType();
        var comparer = (type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer"))?.GetValue(items);
        var described = items.Cast<object?>().Select(Describe);
        if (IsUnordered(type))
        {
            described = described.Order(StringComparer.Ordinal);
        }

        return $"{Name(type)} {comparer?.GetType().Name}[{string.Join(", ", described)}]";
    }

    private string DescribeFields(object value)
    {
        if (value is not ValueType && !_seen.TryAdd(value, _seen.Count))
        {
            return $"#{_seen[value]}";
        }

        var fields = ListFields(value.GetType()).Where(field => !field.IsDefined(typeof(NotComparedAttribute)));
        var described = fields.Select(field => $"{field.Name}={Describe(field.GetValue(value))}");
        return $"{value.GetType().Name}({string.Join(", ", described)})";
    }
}

/// <summary>Marks a field that a class does not expect to be stored.</summary>
[AttributeUsage(AttributeTargets.Field)]
internal sealed class NotComparedAttribute : Attribute;
