namespace Orleans.Doozer;

/// <summary>
/// Returns each way to read a record's name as a grain and a state, or null if the name is not one of the service's states. Keys
/// and state names may contain the separators, so only the grain classes can tell which reading is right.
/// </summary>
internal delegate IEnumerable<(GrainId Grain, string State)>? RecordNameParser(string serviceId, string name);

/// <summary>The format in which a provider names its records.</summary>
internal sealed record RecordNames(string Plural, RecordNameParser Parse)
{
    /// <summary>Gets the format <c>SERVICE/state/TYPE/KEY/STATE</c>.</summary>
    public static RecordNames Redis { get; } = new("Redis keys", ParseRedisKey);

    /// <summary>Gets the format <c>STATE-TYPE/KEY.json</c>.</summary>
    public static RecordNames AzureBlobs { get; } = new("blob names", (_, name) => ParseBlobName(name));

    /// <summary>Returns the record that a state has. Azure stores a backslash in a blob's name as a slash.</summary>
    public RecordId Locate(GrainId grain, string state) =>
        new(this == AzureBlobs ? RemoveDotSegments(grain.ToString()).Replace('\\', '/') : grain.ToString(), state);

    // A blob's URL is normalized. Its first segment has the state and the type, and its last one ends with ".json".
    private static string RemoveDotSegments(string grain)
    {
        if (!grain.Contains("./", StringComparison.Ordinal))
        {
            return grain;
        }

        var segments = grain.Split('/');
        var kept = new List<string>();
        foreach (var segment in segments.SkipLast(1))
        {
            if (segment == ".." && kept is [_, .., not ".."])
            {
                kept.RemoveAt(kept.Count - 1);
            }
            else if (segment != ".")
            {
                kept.Add(segment);
            }
        }

        kept.Add(segments[^1]);
        return string.Join('/', kept);
    }

    private static IEnumerable<(GrainId, string)>? ParseRedisKey(string serviceId, string name)
    {
        var prefix = $"{serviceId}/state/";
        if (!name.StartsWith(prefix, StringComparison.Ordinal))
        {
            return null;
        }

        return Split(name[prefix.Length..], '/').SelectMany(parts => Read(grain: parts.Left, state: parts.Right));
    }

    private static IEnumerable<(GrainId, string)> ParseBlobName(string name)
    {
        const string Suffix = ".json";
        if (!name.EndsWith(Suffix, StringComparison.Ordinal))
        {
            return [];
        }

        return Split(name[..^Suffix.Length], '-').SelectMany(parts => Read(grain: parts.Right, state: parts.Left));
    }

    private static IEnumerable<(string Left, string Right)> Split(string text, char separator)
    {
        for (var at = text.IndexOf(separator); at >= 0; at = text.IndexOf(separator, at + 1))
        {
            yield return (text[..at], text[(at + 1)..]);
        }
    }

    private static (GrainId, string)[] Read(string grain, string state) =>
        GrainId.TryParse(grain, out var id) && !id.Type.IsDefault ? [(id, state)] : [];
}
