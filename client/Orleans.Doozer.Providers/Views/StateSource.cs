namespace Orleans.Doozer;

/// <summary>Locates one state of all grains of one class.</summary>
internal sealed class StateSource
{
    private readonly string _suffix;
    private readonly string _idPrefix;
    private readonly string _namePrefix;

    public StateSource(StateFiles files, GrainType type, string stateName)
    {
        Files = files;
        Type = type;
        StateName = stateName;
        _idPrefix = $"{type}/";
        _namePrefix = DoozerPath.Escape(_idPrefix);

        // A shortened name keeps only the beginning of its ID, so the pattern can cover other types too.
        var plain = files.Of(GrainId.Create(type, "a"), stateName);
        var shortened = files.Of(GrainId.Create(type, new string('b', 256)), stateName);
        var prefix = plain[..plain.AsSpan().CommonPrefixLength(shortened)].Split(DoozerPath.HashMarker)[0];
        _suffix = plain[plain.LastIndexOf('/')..];
        Glob = Glob.Parse($"{prefix}*{_suffix}");
    }

    public StateFiles Files { get; }

    public GrainType Type { get; }

    public string StateName { get; }

    public Glob Glob { get; }

    /// <summary>
    /// Gets the grain types whose IDs look like those of this type, as "shop/shelf" does beside "shop", and that have a state of
    /// the same name in the same storage.
    /// </summary>
    public GrainType[] Rivals { get; init; } = [];

    /// <summary>Returns the rival type whose grains can have the same ID as a grain of this type, if there is one.</summary>
    public GrainType? FindRival(GrainId grain)
    {
        foreach (var rival in Rivals)
        {
            if (grain.ToString().StartsWith($"{rival}/", StringComparison.Ordinal))
            {
                return rival;
            }
        }

        return null;
    }

    /// <summary>Returns the name of the grain's directory in a path below the storage's directory.</summary>
    public string NameOf(string path)
    {
        var below = path.AsSpan(Files.Root.Length + 1);
        var end = below.IndexOf('/');
        return new(end < 0 ? below : below[..end]);
    }

    public string PathOf(string name) => $"{Files.Root}/{name}{_suffix}";

    /// <summary>Determines whether only a state's name record has its grain's ID.</summary>
    public static bool IsShortened(string name) => name.Contains(DoozerPath.HashMarker, StringComparison.Ordinal);

    /// <summary>Determines whether a name can be that of a grain of the class.</summary>
    public bool MayInclude(string name) => IsShortened(name) || name.StartsWith(_namePrefix, StringComparison.Ordinal);

    /// <summary>Determines whether a grain's state really has a path, because an operator can write any file.</summary>
    public bool IsStateOf(string path, string id) => OrleansFiles.StateFile(Files.Root, id, StateName) == path;

    /// <summary>Returns the grain with an ID, or null if it has another type. Parsing would cut a type that has a slash.</summary>
    public GrainId? FindGrain(string id)
    {
        if (!id.StartsWith(_idPrefix, StringComparison.Ordinal))
        {
            return null;
        }

        var grain = GrainId.Create(Type, IdSpan.Create(id[_idPrefix.Length..]));
        return FindRival(grain) is null ? grain : null;
    }
}
