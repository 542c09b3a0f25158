using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Extension methods that find directory grains.</summary>
public static class DirectoryGrainExtensions
{
    /// <summary>Returns a directory's grain on a running node: the caller's own silo, or a client's gateway.</summary>
    /// <exception cref="DoozerBadPathException">The path is invalid.</exception>
    /// <exception cref="DoozerUnavailableException">No storage silo is active.</exception>
    public static async Task<IDirectoryGrain> GetDirectoryAsync(this IGrainFactory grains, string path, string store = "default")
    {
        ArgumentNullException.ThrowIfNull(grains);
        ArgumentException.ThrowIfNullOrWhiteSpace(store);
        DoozerPath.Require(path);
        var route = await Resolve<IStoreGrain>(grains, store).Route().ConfigureAwait(false);
        return Resolve<IDirectoryGrain>(grains, DirectoryGrainKeys.Create(store, route.Node, path));
    }

    // Orleans knows only the grain types of the silos that are active.
    private static TGrain Resolve<TGrain>(IGrainFactory grains, string key)
        where TGrain : IGrainWithStringKey
    {
        try
        {
            return grains.GetGrain<TGrain>(key);
        }
        catch (ArgumentException exception)
        {
            throw new DoozerUnavailableException(
                $"no storage silo is active ({exception.Message}); start the silos that call AddDoozer()");
        }
    }
}
