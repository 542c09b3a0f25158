using System.Collections.Concurrent;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Compares two new instances of a class, to learn which initial values each instance has for itself.</summary>
/// <remarks>
/// A read fills such a value in place, so that it keeps its comparer, its subscribers and whatever else is not stored.
/// Any other initial value may be static, and is replaced.
/// </remarks>
internal sealed class InitialValues(Func<(object? First, object? Second)> create)
{
    private readonly Lazy<(object? First, object? Second)> _twins = new(() => Probe(create));
    private readonly ConcurrentDictionary<StoredMember, InitialValues> _members = [];

    public object? Sample => _twins.Value.First;

    public bool IsUnshared => _twins.Value is ({ } first, { } second) && !ReferenceEquals(first, second);

    public InitialValues Of(StoredMember member) => _members.GetOrAdd(member, static (key, owner) => owner.Descend(key), this);

    private static (object?, object?) Probe(Func<(object?, object?)> create)
    {
        try
        {
            return create();
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // A getter may need members that a new instance lacks. The answer is then that it has no initial value.
            return default;
        }
    }

    private InitialValues Descend(StoredMember member) => new(() =>
    {
        if (!IsUnshared)
        {
            return default;
        }

        return (member.Get(_twins.Value.First!), member.Get(_twins.Value.Second!));
    });
}
