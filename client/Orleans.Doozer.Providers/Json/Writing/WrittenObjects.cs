using System.Globalization;
using System.Runtime.InteropServices;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>The serializers that read a part of a state.</summary>
[Flags]
internal enum Readers
{
    None = 0,
    Orleans = 1,
    Corrected = 2,
    Both = Orleans | Corrected,
}

/// <summary>Gives the objects of one write their IDs, and decides where a reference can stand for one.</summary>
/// <remarks>
/// A reader that has skipped an object would take a reference to it for null. Such an object is therefore written again,
/// at most once for each reader, with an ID that also names the first one.
/// </remarks>
internal sealed class WrittenObjects(StateJsonWriter writer) : IReferenceResolver
{
    private readonly Dictionary<object, Entry> _objects = new(ReferenceEqualityComparer.Instance);
    private int _count;

    public bool IsReferenced(object context, object value) => _objects.TryGetValue(value, out var entry) && IsKnown(value, entry);

    public string GetReference(object context, object value)
    {
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_objects, value, out var exists);
        if (exists && IsKnown(value, entry))
        {
            return entry.Id;
        }

        _count++;
        var id = _count.ToString(CultureInfo.InvariantCulture);
        var readers = FindReaders(value);
        if (!exists)
        {
            entry = new(id, id, readers);
            return id;
        }

        // The corrected reader knows an object by its first ID, and Orleans' reader only by the one that it has read.
        id = $"{id}{Metadata.Repeats}{entry.FirstId}";
        entry = new(entry.FirstId, readers.HasFlag(Readers.Orleans) ? id : entry.Id, entry.Readers | readers);
        return id;
    }

    // A converter may read a value while it writes, for example from a JToken.
    public void AddReference(object context, string reference, object value)
    {
    }

    public object ResolveReference(object context, string reference) =>
        _objects.FirstOrDefault(each => each.Value.Id == reference).Key;

    private bool IsKnown(object value, Entry entry) => entry.Readers.HasFlag(FindReaders(value)) || writer.IsInside(value);

    // Orleans' serializer reads a member that it cannot set only if that has an initial value.
    private Readers FindReaders(object value)
    {
        if (writer.Member?.Kind == MemberKind.Restored && writer.IsValueOfMember(value))
        {
            return writer.Readers & Readers.Corrected;
        }

        return writer.Readers;
    }

    private readonly record struct Entry(string FirstId, string Id, Readers Readers);
}
