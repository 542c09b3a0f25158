using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Reflection;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Finds what a collection may lose, because only its items are stored.</summary>
internal static class CollectionChecks
{
    private static readonly Type[] Ordinary =
    [
        typeof(List<>), typeof(HashSet<>), typeof(Dictionary<,>), typeof(Queue<>), typeof(Stack<>), typeof(LinkedList<>),
        typeof(SortedSet<>), typeof(SortedList<,>), typeof(SortedDictionary<,>), typeof(ConcurrentDictionary<,>),
        typeof(Collection<>), typeof(ReadOnlyCollection<>), typeof(ImmutableList<>), typeof(ImmutableHashSet<>),
        typeof(ImmutableDictionary<,>), typeof(ImmutableArray<>),
    ];

    public static IEnumerable<Check> Find(JsonContainerContract contract, GivenSettings settings)
    {
        var type = contract.CreatedType;
        if (!type.IsArray && !Ordinary.Any(type.HasSameMetadataDefinitionAs))
        {
            yield return (writer, value) => writer.Claim(Risk.Collection, type, FindFirst((IEnumerable)value) is null);
        }

        if (type.IsValueType)
        {
            yield return RefuseDefaultArray;
        }

        if (CollectionKind.Of(type) is { HasComparer: true } kind)
        {
            yield return (writer, value) => ClaimComparer(writer, kind, value);
        }

        if (contract is JsonDictionaryContract dictionary)
        {
            foreach (var check in FindKeyChecks(dictionary, settings))
            {
                yield return check;
            }
        }

        foreach (var member in type.ListOwnLevels().SelectMany(level => level.GetMembers(TypeOrigin.Declared)).Where(IsData))
        {
            var name = $"{type.Spell()}.{member.Name}";
            var provider = new ReflectionValueProvider(member);
            yield return (writer, value) => writer.Claim(Risk.CollectionMember, name, Digest.Of(provider.GetValue(value), settings));
        }
    }

    /// <summary>Checks a member's collection against the initial one, whose comparer a read gives it.</summary>
    public static void CheckAgainstInitial(StateJsonWriter writer, object value, InitialValues initial, StoredMember member)
    {
        if (CollectionKind.Of(value.GetType()) is not { HasComparer: true } kind)
        {
            return;
        }

        var model = initial.Of(member).Sample;
        if (model?.GetType() != value.GetType() || kind.FindComparer(model) is null || kind.FindComparer(value) is not null)
        {
            return;
        }

        if (kind.IsMutable(value) && ReferenceEquals(kind.AdoptComparer(model, value), value))
        {
            writer.Refuse(Risk.MergedItems, value.GetType());
        }
    }

    private static object? FindFirst(IEnumerable items) => items.Cast<object?>().Select(item => item ?? items).FirstOrDefault();

    // A member's default array is listed with the other zeros. As an item, it cannot even be enumerated.
    private static void RefuseDefaultArray(StateJsonWriter writer, object value)
    {
        var type = value.GetType();
        if (type.HasSameMetadataDefinitionAs(typeof(ImmutableArray<>)) && value.GetHashCode() == 0)
        {
            writer.Refuse(Risk.Collection, $"default {type.Spell()}");
        }
    }

    private static void ClaimComparer(StateJsonWriter writer, CollectionKind kind, object value)
    {
        if (kind.FindComparer(value) is { } comparer)
        {
            // Each instance of a state may create a comparer of its own.
            var identity = comparer as StringComparer ?? (object)comparer.GetType();
            writer.Claim(Risk.Comparer, value.GetType(), (identity, writer.IsValueOfMember(value)));
        }
    }

    private static IEnumerable<Check> FindKeyChecks(JsonDictionaryContract contract, GivenSettings settings)
    {
        var key = contract.DictionaryKeyType ?? typeof(object);
        if (key.IsAssignableFrom(typeof(string)))
        {
            yield return RefuseReservedKey;
        }

        if (!settings.IsScalar(key))
        {
            yield return (writer, value) =>
            {
                foreach (var each in ListKeys(value).Where(each => !settings.IsScalar(each.GetType())))
                {
                    writer.Claim(Risk.Key, each.GetType(), Digest.Of(each, settings));
                }
            };
        }
    }

    // Json.NET reads metadata until it finds another name.
    private static void RefuseReservedKey(StateJsonWriter writer, object value)
    {
        if (ListKeys(value).FirstOrDefault() is Metadata.Id or Metadata.Type or Metadata.Reference or Metadata.Values)
        {
            writer.Refuse(Risk.ReservedKey, subject: null);
        }
    }

    private static IEnumerable<object> ListKeys(object dictionary) =>
        CollectionKind.Of(dictionary.GetType())!.ListEntries(dictionary).Select(entry => entry.Key);

    // A collection in a field holds the items themselves.
    private static bool IsData(MemberInfo member) => !MemberFinder.IsExcluded(member) && member switch
    {
        FieldInfo field => (field.IsPublic || MemberFinder.HasId(field)) && CollectionKind.Of(field.FieldType) is null,
        PropertyInfo property => MemberFinder.HasId(property) || MethodBodies.IsAutomatic(property.GetSetMethod()),
        _ => false,
    };
}
