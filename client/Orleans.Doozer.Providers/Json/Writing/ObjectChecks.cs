using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Orleans.Doozer.StateSerialization;

/// <summary>A check that runs for each value of a type that is written.</summary>
internal delegate void Check(StateJsonWriter writer, object value);

/// <summary>Finds what a class may lose although its members are stored. An ordinary class gets no check.</summary>
internal static class ObjectChecks
{
    private static readonly Type[] OpaqueTypes =
    [
        typeof(JsonElement), typeof(JsonDocument), typeof(JsonNode), typeof(PriorityQueue<,>), typeof(Random),
        typeof(Delegate), typeof(Task), typeof(Stream),
    ];

    public static bool IsOpaque(Type type) =>
        OpaqueTypes.Any(opaque => opaque.IsAssignableFrom(type) || opaque.HasSameMetadataDefinitionAs(type));

    public static IEnumerable<Check> Find(StoredClass type, GivenSettings settings)
    {
        if (type.Type.IsOrleans())
        {
            yield break;
        }

        if (type.Constructor is { MatchesAll: false } || (type.Type.IsDotNet() && type is { Create: null, Constructor: null }))
        {
            yield return (writer, _) => writer.Claim(Risk.Constructor, type.Type);
        }

        foreach (var member in type.Members.Where(member => member.ListsZero && !type.AllowsMetadata))
        {
            yield return ClaimZero(member);
        }

        foreach (var member in type.Members.Where(member => member.Kind == MemberKind.Computed))
        {
            if (type.Type.IsDotNet() && member.IsScalar)
            {
                yield return (writer, value) => writer.Claim(Risk.OpaqueType, type.Type, (member, member.Get(value)));
            }
            else if (FindFieldShownBy(member, type) is { } field)
            {
                var name = Name(field);
                yield return (writer, value) => writer.Claim(Risk.Field, name, Digest.Of(member.Get(value), settings));
            }
        }

        foreach (var field in ListUnstoredFields(type).Where(field => HoldsData(field, type, settings)))
        {
            var name = Name(field);
            yield return (writer, value) => writer.Claim(Risk.Field, name, Digest.Of(field.GetValue(value), settings));
        }
    }

    private static Check ClaimZero(StoredMember member) => (writer, value) =>
    {
        if (member.Given.ShouldSerialize?.Invoke(value) != false && member.IsZero(member.Get(value)))
        {
            writer.Claim(Risk.OmittedZero, member);
        }
    };

    private static string Name(FieldInfo field) => $"{field.DeclaringType!.Spell()}.{field.Name}";

    // A field that the getter assigns is a cache, and one with another name is an ingredient, such as a clock.
    private static FieldInfo? FindFieldShownBy(StoredMember member, StoredClass type)
    {
        if (member.Info is not PropertyInfo property || !property.DeclaringType!.IsApplications())
        {
            return null;
        }

        return type.FindUnstoredFields(member)
            .Except(MethodBodies.FindAssignedFields(property.GetMethod))
            .FirstOrDefault(field => !IsExcluded(field) && MemberFinder.AreSimilar(field.Name, property.Name));
    }

    private static IEnumerable<FieldInfo> ListUnstoredFields(StoredClass type)
    {
        var accessors = type.Members.Select(member => member.Info)
            .OfType<PropertyInfo>()
            .SelectMany(property => property.GetAccessors(nonPublic: true));
        return type.Type.ListOwnLevels()
            .SelectMany(level => level.GetFields(TypeOrigin.Declared))
            .Except(type.Members.Select(member => member.Field).OfType<FieldInfo>())
            .Except(accessors.SelectMany(MethodBodies.FindAssignedFields))
            .Where(field => !IsExcluded(field));
    }

    // The field of an automatic property belongs to a property that is ignored or not public.
    private static bool IsExcluded(FieldInfo field) =>
        MemberFinder.IsExcluded(field) || field.Name.EndsWith("BackingField", StringComparison.Ordinal);

    // Any other field without an [Id] is taken for one that the application does not want stored.
    private static bool HoldsData(FieldInfo field, StoredClass type, GivenSettings settings)
    {
        if (!settings.IsScalar(field.FieldType))
        {
            // This is the list behind a read-only view that the constructor has created.
            return CollectionKind.Of(field.FieldType) is { HasAdd: true }
                && type.Members.Exists(member => member.Kind == MemberKind.Restored && IsFor(member, field));
        }

        // This is the value of a constructor's parameter, or all that a struct contains.
        var isArgument = type.Constructor?.Arguments.Any(argument => !argument.Given.Readable && IsFor(argument, field)) == true;
        return isArgument || (type.Type.IsValueType && type.Members.TrueForAll(member => member.Kind == MemberKind.Computed));
    }

    private static bool IsFor(StoredMember member, FieldInfo field) => MemberFinder.AreSimilar(member.Name, field.Name);
}
