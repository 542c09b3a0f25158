namespace Orleans.Doozer.Grains;

/// <summary>Reads from a grain's key which node it belongs to, for storage silos and routing silos alike.</summary>
internal static class GrainOwner
{
    private const string DirectoryRemedy = "a directory's path starts with a slash, as in '/shop'";

    /// <summary>Returns the node in a grain's key, or null if any node can serve the grain.</summary>
    /// <exception cref="DoozerException">The key is invalid.</exception>
    public static string? Of(GrainId grain)
    {
        var key = grain.Key.ToString() ?? "";
        if (DirectoryGrainKeys.IsPath(key))
        {
            DoozerPath.Require(key);
            return null;
        }

        if (DirectoryGrainKeys.TryParse(key, out _, out var node, out _))
        {
            return node;
        }

        if (GrainNames.NameOf(grain.Type) == GrainNames.Directory)
        {
            throw Invalid(key, DirectoryRemedy);
        }

        return NodeGrainKeys.TryParse(key, out _, out node) ? node : throw Invalid(key, "use 'store/node'");
    }

    /// <summary>Creates the error for a grain whose node is not active. It is deliberately not an OrleansException, which Orleans
    /// would retry for most of a second while the caller could try other nodes.</summary>
    public static DoozerUnavailableException NotActive(GrainId grain, string node)
    {
        var failure = $"node {node} is not currently active in this cluster";
        if (GrainNames.NameOf(grain.Type) == GrainNames.Directory)
        {
            return NotFound($"{failure}; the grain key '{grain.Key}' was read as 'store/node/path', because {DirectoryRemedy}");
        }

        return NotFound(failure);
    }

    /// <summary>
    /// Creates the error for a grain that no active silo can serve. That is normal while a node stops, and the caller tries
    /// another node. Orleans logs every failure to address a message as an error, unless its cause is a missing key.
    /// </summary>
    public static DoozerUnavailableException NotFound(string failure) =>
        new(failure) { LocalCause = new KeyNotFoundException(failure) };

    private static DoozerException Invalid(string key, string remedy) =>
        new(DoozerErrorCode.Other, $"the grain key '{key}' is invalid; {remedy}");
}
