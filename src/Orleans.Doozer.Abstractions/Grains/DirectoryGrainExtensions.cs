using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Extension methods that find directory grains.</summary>
public static class DirectoryGrainExtensions
{
    /// <summary>Returns a directory's grain on a running node: the caller's own silo, or a client's gateway.</summary>
    /// <exception cref="DoozerBadPathException">The path is invalid.</exception>
    public static async Task<IDirectoryGrain> GetDirectoryAsync(this IGrainFactory grains, string path, string store = "default")
    {
        ArgumentNullException.ThrowIfNull(grains);
        DoozerPath.Require(path);
        var route = await grains.GetGrain<IStoreGrain>(store).Route().ConfigureAwait(false);
        return grains.GetGrain<IDirectoryGrain>(DirectoryGrainKeys.Create(store, route.Node, path));
    }
}
