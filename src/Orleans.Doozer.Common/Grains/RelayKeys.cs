namespace Orleans.Doozer.Grains;

/// <summary>
/// Builds and parses the keys of <see cref="IStoreGrain"/> that name a node: <c>store#@node</c>. Every silo sends their calls to
/// that node. An older silo treats them like any other key of the store.
/// </summary>
internal static class RelayKeys
{
    private const string Mark = "#@";

    public static string Create(string store, string node) => store + Mark + node;

    /// <summary>Returns the node in a store grain's key, or null if any node can serve the grain.</summary>
    public static string? NodeOf(GrainId grain) => grain.Key.ToString()?.Split(Mark, 2) is [_, var node] ? node : null;
}
