using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>A stored member with an explicit ID.</summary>
/// <param name="Id">The ID.</param>
/// <param name="Name">The name in the JSON.</param>
/// <param name="IsAccepted">Whether the application has accepted this name in place of an earlier one.</param>
internal sealed record NumberedMember(string Id, string Name, bool IsAccepted = false);

/// <summary>The names under which the builds of an application have stored each ID of one class. It performs no I/O.</summary>
/// <remarks>
/// The file is a JSON object with a list for each ID, such as <c>{"0":["Mail","Email"]}</c>, in which the last name is the most
/// recent. No name is ever removed, so every build that has run can run again. Json.NET ignores the case of a name when it reads.
/// </remarks>
internal sealed partial class MemberRecord
{
    private static readonly StringComparer Names = StringComparer.OrdinalIgnoreCase;

    private readonly SortedDictionary<string, List<string>> _names;

    public MemberRecord() => _names = new(StringComparer.Ordinal);

    private MemberRecord(Dictionary<string, List<string>> names) => _names = new(names, StringComparer.Ordinal);

    /// <exception cref="JsonException">The record is damaged.</exception>
    public static MemberRecord Parse(ReadOnlySpan<byte> json)
    {
        var names = JsonSerializer.Deserialize(json, RecordJson.Default.DictionaryStringListString);
        if (names is null || names.Values.Any(static list => list is not [_, ..] || list.Contains(null!)))
        {
            throw new JsonException("It is not an object with a list of names for each ID.");
        }

        return new(names);
    }

    public byte[] Format() => JsonSerializer.SerializeToUtf8Bytes(new(_names), RecordJson.Default.DictionaryStringListString);

    /// <summary>Returns the first member that has replaced the name of its ID, together with that name.</summary>
    /// <param name="members">The members that the class declares.</param>
    /// <param name="storedNames">All names that the class reads, including the inherited ones and those without an ID.</param>
    public (NumberedMember Member, string Earlier)? FindRename(IEnumerable<NumberedMember> members, IEnumerable<string> storedNames)
    {
        // Without a new name, the members have only been renumbered, which JSON ignores.
        var known = ListNames();
        var reused = members.Where(member => _names.ContainsKey(member.Id)).ToList();
        if (reused.TrueForAll(member => known.Contains(member.Name)))
        {
            return null;
        }

        foreach (var member in reused.Where(static member => !member.IsAccepted))
        {
            var earlier = _names[member.Id];
            if (!earlier.Contains(member.Name, Names) && !storedNames.Contains(earlier[^1], Names))
            {
                return (member, earlier[^1]);
            }
        }

        return null;
    }

    /// <summary>Returns the IDs whose most recent name in another store's record is unknown here, with both names.</summary>
    public IEnumerable<(NumberedMember Member, string Foreign)> FindUnknownNames(MemberRecord other)
    {
        var known = ListNames();
        return
            from each in other._names
            where _names.ContainsKey(each.Key) && !known.Contains(each.Value[^1])
            select (new NumberedMember(each.Key, _names[each.Key][^1]), each.Value[^1]);
    }

    /// <summary>Makes the members' names the most recent ones, and returns whether that has changed the record.</summary>
    public bool Add(IEnumerable<NumberedMember> members)
    {
        var hasChanged = false;
        foreach (var (id, name, _) in members)
        {
            _names.TryAdd(id, []);
            var list = _names[id];
            if (!Names.Equals(list.LastOrDefault(), name))
            {
                list.RemoveAll(each => Names.Equals(each, name));
                list.Add(name);
                hasChanged = true;
            }
        }

        return hasChanged;
    }

    private HashSet<string> ListNames() => _names.Values.SelectMany(static list => list).ToHashSet(Names);

    [JsonSerializable(typeof(Dictionary<string, List<string>>))]
    private sealed partial class RecordJson : JsonSerializerContext;
}
