using System.Collections;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Finds the members of one write that hold the same mutable list, set or array.</summary>
/// <remarks>
/// Orleans' serializer fails on an array with an ID. Each member therefore has all the items, and a later one is also
/// listed in <see cref="Metadata.Shared"/>, with the ID of the first one's owner and its name.
/// </remarks>
internal sealed class SharedLists(WrittenObjects objects)
{
    private readonly Dictionary<object, (object Owner, StoredMember Member)> _first = new(ReferenceEqualityComparer.Instance);
    private Dictionary<object, List<string>>? _due;

    public static bool MayBeShared(StoredMember member) =>
        member is { CanSet: true, IsScalar: false, HasConverter: false, Type.IsValueType: false }
        && CollectionKind.Of(member.Type) is not null;

    public void Note(object owner, StoredMember member, object list)
    {
        // A dictionary has an ID, and nothing can tell an immutable collection from its copy.
        if (list is IDictionary or Array { Length: 0 } || !CanChange(list))
        {
            return;
        }

        if (_first.TryAdd(list, (owner, member)))
        {
            return;
        }

        var first = _first[list];
        var isRepeat = ReferenceEquals(first.Owner, owner) && first.Member == member;
        if (isRepeat || objects.FindId(first.Owner) is not { } id)
        {
            return;
        }

        _due ??= new(ReferenceEqualityComparer.Instance);
        _due.TryAdd(owner, []);
        _due[owner].AddRange(member.Name, id, first.Member.Name);
    }

    /// <summary>Returns the entries for an object whose members have been written, or null if it has none.</summary>
    public string[]? Take(object owner) => _due?.Remove(owner, out var entries) == true ? [.. entries] : null;

    private static bool CanChange(object list) =>
        list is ICollection and not IList { IsReadOnly: true } || CollectionKind.Of(list.GetType())!.IsMutable(list);
}
