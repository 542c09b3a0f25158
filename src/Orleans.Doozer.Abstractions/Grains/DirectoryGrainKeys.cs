namespace Orleans.Doozer.Grains;

/// <summary>Builds and parses the keys of <see cref="IDirectoryGrain"/>: <c>store/node/path</c>.</summary>
internal static class DirectoryGrainKeys
{
    /// <summary>Returns the key of a directory's grain on a node.</summary>
    /// <exception cref="DoozerBadPathException">The path is invalid.</exception>
    public static string Create(string store, string node, string path)
    {
        DoozerPath.Require(path);
        return NodeGrainKeys.Create(store, node) + path;
    }

    /// <summary>Parses a key, or returns false if it is invalid.</summary>
    public static bool TryParse(string key, out string store, out string node, out string path)
    {
        var slash = NodeGrainKeys.TryParse(key, out store, out var rest) ? rest.IndexOf('/') : -1;
        (node, path) = slash < 0 ? ("", "") : (rest[..slash], rest[slash..]);
        return node.Length > 0 && DoozerPath.IsValid(path);
    }

    /// <summary>Determines whether a key is a path in the default store, without a node.</summary>
    internal static bool IsPath(string key) => key.StartsWith('/');
}
