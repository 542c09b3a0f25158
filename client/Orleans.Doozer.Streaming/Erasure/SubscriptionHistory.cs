namespace Orleans.Doozer.Streaming;

/// <summary>Knows what the earlier values of the subscription records may name, so that an erasure purges only its own.</summary>
internal sealed class SubscriptionHistory
{
    private readonly Dictionary<string, Traces> _directories = [];

    /// <summary>Gets or sets whether a reader may get an earlier value that is not known here, or whose format is not.</summary>
    public bool HasGap { get; set; }

    /// <summary>Adds a value that was replaced or deleted.</summary>
    /// <param name="path">Its file.</param>
    /// <param name="texts">Its strings, or null if it has another format than JSON.</param>
    public void Add(string path, List<string>? texts)
    {
        var directory = DoozerPath.Parent(path);
        if (!_directories.TryGetValue(directory, out var traces))
        {
            traces = new(OrleansFiles.Unescape(directory[(directory.LastIndexOf('/') + 1)..]));
            _directories.Add(directory, traces);
        }

        if (texts is null)
        {
            HasGap = true;
        }
        else if (OrleansFiles.IsNameRecord(path))
        {
            // The path is shortened, and the first string is the whole ID.
            traces.Name = texts.FirstOrDefault() ?? traces.Name;
        }
        else
        {
            traces.Texts.UnionWith(texts.Select(SubscriptionIndex.Hash));
        }
    }

    /// <summary>Returns the directories whose history may name a grain, or null if that may be any.</summary>
    /// <param name="ending">The end of the IDs of the streams with the grain's key.</param>
    /// <param name="texts">The hashes of the strings that identify the grain.</param>
    public List<string>? Find(string ending, int[] texts)
    {
        if (HasGap)
        {
            return null;
        }

        return
        [
            .. from each in _directories
               where each.Value.Name.EndsWith(ending, StringComparison.Ordinal) || each.Value.Texts.Overlaps(texts)
               select each.Key,
        ];
    }

    private sealed class Traces(string name)
    {
        public string Name { get; set; } = name;

        public HashSet<int> Texts { get; } = [];
    }
}
