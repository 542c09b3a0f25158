using System.Reflection;
using Newtonsoft.Json.Serialization;
using Orleans.Doozer.StateSerialization;

namespace Orleans.Doozer;

/// <summary>A member whose name the application has accepted.</summary>
/// <param name="Class">The class that declares or inherits the member.</param>
/// <param name="Name">The member's name in C# or in the JSON.</param>
internal sealed record AcceptedMember(Type Class, string Name);

/// <summary>One of the application's classes that declares stored members with explicit IDs.</summary>
/// <param name="Class">The class, without type arguments.</param>
/// <param name="Members">Those members.</param>
/// <param name="StoredNames">All names in the JSON of an object that has them.</param>
internal sealed record NumberedClass(Type Class, List<NumberedMember> Members, string[] StoredNames)
{
    /// <summary>Lists such classes among a type, its base classes, and the types that their members declare.</summary>
    public static List<NumberedClass> ListReachable(Type root, IContractResolver resolver, IReadOnlyList<AcceptedMember> accepted)
    {
        var classes = new List<NumberedClass>();
        var seen = new HashSet<Type> { root };
        var pending = new Queue<Type>([root]);
        while (pending.TryDequeue(out var type))
        {
            var contract = resolver.ResolveContract(Nullable.GetUnderlyingType(type) ?? type);
            if (contract.Converter is not null)
            {
                continue;
            }

            if (contract is JsonObjectContract instance)
            {
                classes.AddRange(Describe(instance, accepted));
            }

            foreach (var part in ListParts(contract).OfType<Type>().Where(seen.Add))
            {
                pending.Enqueue(part);
            }
        }

        return classes;
    }

    private static IEnumerable<Type?> ListParts(JsonContract contract) => contract switch
    {
        JsonObjectContract instance => ListStored(instance).Where(static each => each.Converter is null)
            .Select(static each => each.PropertyType),
        JsonArrayContract array => [array.CollectionItemType],
        JsonDictionaryContract dictionary => [dictionary.DictionaryValueType],
        _ => [],
    };

    private static IEnumerable<JsonProperty> ListStored(JsonObjectContract contract) =>
        contract.Properties.Where(static property => !property.Ignored);

    // Each level of a hierarchy numbers its members separately.
    private static IEnumerable<NumberedClass> Describe(JsonObjectContract contract, IReadOnlyList<AcceptedMember> accepted)
    {
        string[] names = [.. ListStored(contract).Select(static property => property.PropertyName!)];
        return
            from property in ListStored(contract)
            let id = FindId(property)
            where id is not null && property.DeclaringType?.IsApplications() == true
            group new NumberedMember(id, property.PropertyName!, accepted.Any(each => Matches(each, property)))
                by DefinitionOf(property.DeclaringType!) into level
            select new NumberedClass(level.Key, [.. level], names);
    }

    // The parameters of a record have IDs of their own.
    private static string? FindId(JsonProperty property)
    {
        if (property.AttributeProvider?.GetAttributes(typeof(IdAttribute), inherit: false) is [IdAttribute own, ..])
        {
            return $"{own.Id}";
        }

        return property.DeclaringType?.GetConstructors()
            .SelectMany(static constructor => constructor.GetParameters())
            .Where(parameter => parameter.Name == property.UnderlyingName)
            .SelectMany(static parameter => parameter.GetCustomAttributes<IdAttribute>())
            .Select(static attribute => $"parameter {attribute.Id}")
            .FirstOrDefault();
    }

    private static bool Matches(AcceptedMember accepted, JsonProperty property)
    {
        if (accepted.Name != property.PropertyName && accepted.Name != property.UnderlyingName)
        {
            return false;
        }

        for (var level = accepted.Class; level is not null; level = level.BaseType)
        {
            if (DefinitionOf(level) == DefinitionOf(property.DeclaringType!))
            {
                return true;
            }
        }

        return false;
    }

    private static Type DefinitionOf(Type type) => type.IsConstructedGenericType ? type.GetGenericTypeDefinition() : type;
}
