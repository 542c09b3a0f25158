using System.Collections.Immutable;

namespace Orleans.Doozer;

/// <summary>The row of one state.</summary>
/// <param name="Name">The name of the grain's directory.</param>
/// <param name="Key">The row's key, if it has one.</param>
/// <param name="Row">The application's row.</param>
/// <param name="Revision">The revision of the state.</param>
internal sealed record ViewEntry(string Name, string? Key, object Row, Revision Revision);

/// <summary>What a grain's state has become: a row, a state that cannot be read, or neither.</summary>
/// <param name="Name">The name of the grain's directory.</param>
/// <param name="Entry">The row.</param>
/// <param name="Problem">The reason why the state cannot be read, with its remedy.</param>
/// <param name="IsDecoded">Whether the state was deserialized, so that only the application's function is the problem.</param>
internal readonly record struct ViewChange(string Name, ViewEntry? Entry = null, string? Problem = null, bool IsDecoded = false);

/// <summary>The rows of a view. The table is immutable, so queries need no lock, and never delay its updates.</summary>
internal sealed record ViewTable
{
    private static readonly Comparer<ViewEntry> NameOrder =
        Comparer<ViewEntry>.Create(static (left, right) => string.CompareOrdinal(left.Name, right.Name));

    private static readonly Comparer<ViewEntry> KeyOrder = Comparer<ViewEntry>.Create(static (left, right) =>
    {
        var order = string.CompareOrdinal(left.Key, right.Key);
        return order == 0 ? string.CompareOrdinal(left.Name, right.Name) : order;
    });

    public static ViewTable Empty { get; } = new();

    /// <summary>Gets the revision up to which all changes are applied.</summary>
    public Revision Revision { get; init; }

    /// <summary>Gets all rows, in the order of their names.</summary>
    public ImmutableSortedSet<ViewEntry> Entries { get; private init; } = ImmutableSortedSet.Create<ViewEntry>(NameOrder);

    /// <summary>Gets the cause for the name of each state that cannot be read.</summary>
    public ImmutableSortedDictionary<string, string> Unreadable { get; private init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Gets the names of the unreadable states that could not even be deserialized, and so may hold any value.</summary>
    public ImmutableSortedSet<string> Undecoded { get; private init; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Gets whether two rows should never have one key.</summary>
    public bool IsUnique { get; init; }

    /// <summary>Gets how often a row has received a key that another row had. Only a unique table counts that.</summary>
    public int Collisions { get; private init; }

    private ImmutableSortedSet<ViewEntry> ByKey { get; init; } = ImmutableSortedSet.Create<ViewEntry>(KeyOrder);

    /// <summary>Returns the table after some changes, in their order.</summary>
    public ViewTable Apply(IReadOnlyList<ViewChange> changes)
    {
        if (changes.Count == 0)
        {
            return this;
        }

        var entries = Entries.ToBuilder();
        var byKey = ByKey.ToBuilder();
        var unreadable = Unreadable.ToBuilder();
        var undecoded = Undecoded;
        foreach (var (name, entry, problem, isDecoded) in changes)
        {
            if (entries.TryGetValue(entry ?? Probe(name, key: null), out var old))
            {
                entries.Remove(old);
                byKey.Remove(old);
            }

            if (entry is not null)
            {
                entries.Add(entry);
            }

            if (entry?.Key is not null)
            {
                byKey.Add(entry);
            }

            unreadable.Remove(name);
            if (problem is not null)
            {
                unreadable.Add(name, problem);
            }

            undecoded = problem is null || isDecoded ? undecoded.Remove(name) : undecoded.Add(name);
        }

        var next = this with
        {
            Entries = entries.ToImmutable(),
            ByKey = byKey.ToImmutable(),
            Unreadable = unreadable.ToImmutable(),
            Undecoded = undecoded,
        };
        return IsUnique ? next with { Collisions = Collisions + changes.Count(Collides) } : next;

        bool Collides(ViewChange change) =>
            change.Entry?.Key is { } key && next.Find(key).Skip(1).Any() && FindRow(change.Name)?.Key != key;
    }

    public ViewEntry? FindRow(string name) => Entries.TryGetValue(Probe(name, key: null), out var entry) ? entry : null;

    /// <summary>Enumerates the rows that have a key, in the order of their names.</summary>
    public IEnumerable<ViewEntry> Find(string key)
    {
        // No name is empty, so the probe precedes the key's rows.
        for (var index = ~ByKey.IndexOf(Probe("", key)); index < ByKey.Count; index++)
        {
            var entry = ByKey[index];
            if (entry.Key != key)
            {
                yield break;
            }

            yield return entry;
        }
    }

    /// <summary>Enumerates each row that has the key of an earlier row, together with the first row of that key.</summary>
    public IEnumerable<(ViewEntry First, ViewEntry Other)> FindDuplicates()
    {
        ViewEntry? first = null;
        foreach (var entry in ByKey)
        {
            if (first is not null && first.Key == entry.Key)
            {
                yield return (first, entry);
            }
            else
            {
                first = entry;
            }
        }
    }

    private static ViewEntry Probe(string name, string? key) => new(name, key, name, default);
}
