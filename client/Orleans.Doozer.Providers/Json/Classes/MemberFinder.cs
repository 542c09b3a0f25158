using System.Reflection;
using System.Runtime.Serialization;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Finds the members of a class: those that Orleans' serializer writes, and those with an <c>[Id]</c>.</summary>
internal static class MemberFinder
{
    private static readonly DefaultContractResolver Plain = new();

    public static List<StoredMember> Find(JsonObjectContract given, Type type)
    {
        var members = given.Properties.Where(each => !each.Ignored).Select(each => Describe(type, each)).ToList();
        members.RemoveAll(member => member is { Given: { Readable: false, Writable: false } });
        LeaveOneMemberPerField(members);
        foreach (var info in type.ListOwnLevels().SelectMany(level => level.GetMembers(TypeOrigin.Declared)))
        {
            if (HasId(info) && !IsExcluded(info) && !IsStored(info, members) && !IsStoredByDefault(info, type))
            {
                members.Add(Add(type, info, members));
            }
        }

        return members;
    }

    public static bool HasId(MemberInfo? info) => info?.IsDefined(typeof(IdAttribute)) == true;

    public static bool IsExcluded(MemberInfo info) =>
        info.IsDefined(typeof(JsonIgnoreAttribute))
        || info.IsDefined(typeof(JsonExtensionDataAttribute))
        || info.IsDefined(typeof(NonSerializedAttribute))
        || info.IsDefined(typeof(IgnoreDataMemberAttribute));

    /// <summary>Determines whether two names differ only in case, or in the usual decoration of a field.</summary>
    public static bool AreSimilar(string first, string second) =>
        Undecorate(first).Equals(Undecorate(second), StringComparison.OrdinalIgnoreCase);

    public static string Undecorate(string name) => name switch
    {
        ['<', ..] => name[1..name.IndexOf('>')],
        ['m', '_', ..] => name[2..],
        _ => name.TrimStart('_'),
    };

    private static StoredMember Describe(Type type, JsonProperty given)
    {
        var info = FindInfo(given);
        var member = new StoredMember(type, given, info) { Kind = MemberKind.Computed };
        var isOwn = info?.DeclaringType!.IsApplications() == true;
        if (isOwn)
        {
            member.Field = FindField(info!);
        }

        if (given.Writable)
        {
            member.Kind = MemberKind.Settable;
            member.Setter = given.ValueProvider;
        }
        else if (isOwn && (member.Field is not null || info is PropertyInfo { CanWrite: true }))
        {
            member.Kind = MemberKind.Restored;
            UseSetterIfNoField(member);
        }

        member.HasCustomSetter = isOwn && member.Setter is not null && HasCode(info);
        return member;
    }

    private static MemberInfo? FindInfo(JsonProperty given) => given.DeclaringType?
        .GetMember(given.UnderlyingName ?? "", MemberTypes.Field | MemberTypes.Property, TypeOrigin.Declared)
        .FirstOrDefault();

    private static bool HasCode(MemberInfo? info) =>
        info is PropertyInfo { SetMethod: { } setter } && !MethodBodies.IsAutomatic(setter);

    // A nonpublic setter has never been called by a read, so its code may expect what only the class's methods ensure.
    private static void UseSetterIfNoField(StoredMember member)
    {
        if (member.Field is null)
        {
            member.Setter = new ReflectionValueProvider(member.Info!);
        }
    }

    private static FieldInfo? FindField(MemberInfo info)
    {
        if (info is not PropertyInfo property)
        {
            return info as FieldInfo;
        }

        var field = MethodBodies.FindReturnedField(property.GetMethod) ?? FindLazyField(property);
        if (field is null || !field.DeclaringType!.IsApplications() || !property.PropertyType.IsAssignableFrom(field.FieldType))
        {
            return null;
        }

        // The property is written regardless, so its field is excluded only from being assigned directly.
        return IsExcluded(field) ? null : field;
    }

    // This is the pattern "_items ??= []". Without an [Id], such a field may as well be a cache.
    private static FieldInfo? FindLazyField(PropertyInfo property)
    {
        var assigned = MethodBodies.FindAssignedFields(property.GetMethod);
        var isOnlyOne = assigned.Count == 1 && assigned.SetEquals(MethodBodies.FindUsedFields(property.GetMethod));
        return assigned.FirstOrDefault(field => isOnlyOne && HasId(field) && !field.FieldType.IsValueType);
    }

    private static void LeaveOneMemberPerField(List<StoredMember> members)
    {
        var taken = members.Where(member => member.Kind == MemberKind.Settable).Select(member => member.Field).ToHashSet();
        foreach (var member in members.Where(member => member is { Kind: MemberKind.Restored, Field: not null }))
        {
            if (!taken.Add(member.Field))
            {
                member.Kind = MemberKind.Computed;
                member.Field = null;
            }
        }
    }

    // A field behind a property keeps the property's name, under which earlier files have its value.
    private static bool IsStored(MemberInfo info, List<StoredMember> members) =>
        members.Exists(member => member.Given.Readable && (IsSame(member.Info, info) || info.Equals(member.Field)));

    // If Json.NET's own resolver stores a member, then the application's resolver has excluded it.
    private static bool IsStoredByDefault(MemberInfo info, Type type) =>
        Plain.ResolveContract(type) is JsonObjectContract plain
        && plain.Properties.Any(each => each.Readable && IsSame(FindInfo(each), info) && IsDecided(each));

    private static bool IsDecided(JsonProperty plain) => !plain.Ignored || IsExcluded(FindInfo(plain)!);

    private static bool IsSame(MemberInfo? first, MemberInfo second)
    {
        if (first is PropertyInfo { GetMethod: { } one } && second is PropertyInfo { GetMethod: { } other })
        {
            return one.GetBaseDefinition().HasSameMetadataDefinitionAs(other.GetBaseDefinition());
        }

        return second.Equals(first);
    }

    private static StoredMember Add(Type type, MemberInfo info, List<StoredMember> members)
    {
        // A property with a public setter and a nonpublic getter is listed, but was never written.
        members.RemoveAll(member => IsSame(member.Info, info));

        // Json.NET would read a name that differs only in case into the other member.
        var name = info.Name.StartsWith('<') ? Undecorate(info.Name) : info.Name;
        if (members.Exists(member => member.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
        {
            name = $"{info.DeclaringType!.Name}.{name}";
        }

        var property = new JsonProperty
        {
            PropertyName = name,
            UnderlyingName = info.Name,
            DeclaringType = info.DeclaringType,
            PropertyType = (info as FieldInfo)?.FieldType ?? ((PropertyInfo)info).PropertyType,
            AttributeProvider = new ReflectionAttributeProvider(info),
            ValueProvider = new ExpressionValueProvider(info),
            Converter = CreateConverter(info.GetCustomAttribute<JsonConverterAttribute>()),
            Readable = true,
        };
        var added = new StoredMember(type, property, info) { Kind = MemberKind.Added, Field = FindField(info) };
        UseSetterIfNoField(added);
        added.HasCustomSetter = added.Setter is not null;
        return added;
    }

    private static JsonConverter? CreateConverter(JsonConverterAttribute? attribute)
    {
        if (attribute is null)
        {
            return null;
        }

        return (JsonConverter?)Activator.CreateInstance(attribute.ConverterType, attribute.ConverterParameters);
    }
}
