namespace Orleans.Doozer;

/// <summary>Orleans' Azure Table provider replaces the characters <c>/ \ # ?</c> with an underscore.</summary>
internal sealed class AzureTableFormat : RowFormat
{
    private const int MaxStreamCandidates = 100;

    /// <summary>Returns an ID that reads a row, or none if the row is not a state of the service.</summary>
    public static Reading[] Read(string serviceId, string partitionKey, string rowKey)
    {
        var prefix = Sanitize($"{serviceId}_");
        if (partitionKey.StartsWith(prefix, StringComparison.Ordinal)
            && partitionKey[prefix.Length..].Split('_', 2) is [var type, var key])
        {
            return [new(new(GrainType.Create(type), IdSpan.Create(key)), rowKey)];
        }

        return [];
    }

    public override RecordId Locate(GrainId grain, string state) => new(Sanitize(grain.ToString()), Sanitize(state));

    public override GrainId? Respell(GrainId grain, DeclaredStates declared)
    {
        var key = grain.Key.ToString();
        var separators = FindSeparators(Sanitize(key));
        if (separators.Count <= (IsStream(grain.Type) ? DeclaredStates.StreamSeparators : 0))
        {
            return null;
        }

        var other = key.ToCharArray();
        other[separators[^1]] = key[separators[^1]] == '_' ? '/' : '_';
        return GrainId.Create(grain.Type, new string(other));
    }

    public override string SuggestSpelling(GrainType type, IEnumerable<string> keys) => IsStream(type)
        ? "`Identify = record => record.AsStream(\"PROVIDER\", \"NAMESPACE\")` if the streams' keys have none of / \\ # ?"
        : $"`Identify = record => record.WithSeparator(\"{type}\", '_')` if no such key has one of / \\ # ?";

    protected override IEnumerable<GrainId> FindGrains(Reading row, StoredType? stored, DeclaredStates declared)
    {
        var text = Sanitize(row.Grain.ToString());
        return
            from at in FindSeparators(text)
            let name = DeclaredStates.WithoutArguments(text[..at])
            from known in declared.TypeNames
            where known.Length == name.Length && Sanitize(known) == name
            let type = GrainType.Create(known + text[name.Length..at])
            from key in SpellKeys(type, text[(at + 1)..])
            select new GrainId(type, IdSpan.Create(key));
    }

    private static IEnumerable<string> SpellKeys(GrainType type, string key)
    {
        if (!IsStream(type))
        {
            return [key];
        }

        var separators = FindSeparators(key);
        var keys =
            from first in separators
            from second in separators
            where first < second
            select $"{key[..first]}/{key[(first + 1)..second]}/{key[(second + 1)..]}";
        return keys.Take(MaxStreamCandidates);
    }

    private static bool IsStream(GrainType type) => type.ToString() == DeclaredStates.StreamType;

    private static List<int> FindSeparators(string text) => [.. Enumerable.Range(0, text.Length).Where(at => text[at] == '_')];

    private static string Sanitize(string text) => text.Replace('/', '_').Replace('\\', '_').Replace('#', '_').Replace('?', '_');
}
