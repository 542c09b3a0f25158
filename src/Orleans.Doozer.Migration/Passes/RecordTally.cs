namespace Orleans.Doozer;

/// <summary>Counts records by kind, and keeps a few examples of each. It is thread-safe.</summary>
internal sealed class RecordTally<TKind>
    where TKind : notnull
{
    private const int MaxExamples = 5;
    private readonly Dictionary<TKind, (int Count, SortedSet<string> Examples)> _kinds = [];

    public void Add(TKind kind, string example)
    {
        lock (_kinds)
        {
            var (count, examples) = _kinds.GetValueOrDefault(kind, (0, new(StringComparer.Ordinal)));
            examples.Add($"'{example}'");
            if (examples.Count > MaxExamples)
            {
                examples.Remove(examples.Max!);
            }

            _kinds[kind] = (count + 1, examples);
        }
    }

    /// <summary>Returns each kind with a text such as "2 records ('a', 'b')".</summary>
    public List<(TKind Kind, string Records)> Describe()
    {
        lock (_kinds)
        {
            return [.. _kinds.Select(kind => (kind.Key, Describe(kind.Value.Count, kind.Value.Examples)))
                .OrderBy(kind => kind.Key.ToString(), StringComparer.Ordinal)];
        }
    }

    private static string Describe(int count, SortedSet<string> examples)
    {
        var noun = count == 1 ? "record" : "records";
        var more = count > examples.Count ? ", ..." : "";
        return $"{count} {noun} ({string.Join(", ", examples)}{more})";
    }
}
