namespace Orleans.Doozer.Streaming;

/// <summary>Finds the named timeouts of a state, in all of a silo's providers, because a name can move between them.</summary>
/// <param name="listProviders">Returns the name of each provider's store, and its paths.</param>
internal sealed class StateTimeouts(Func<IEnumerable<(string Store, StreamFiles Files)>> listProviders) : IStateBelongings
{
    // A load of another store's files can give a state more pointers than it may schedule.
    private const int MaxPointers = 2 * TimeoutPointer.MaxPerState;

    private readonly Lazy<ILookup<string, StreamFiles>> _providers =
        new(() => listProviders().ToLookup(static each => each.Store, static each => each.Files));

    public WritePart CreateDeletion(IDoozer doozer, string statePath) =>
        new TimeoutsPart(doozer, FindUnlessDeniedAsync(doozer, statePath), names: null, new());

    /// <summary>Returns the part that deletes the earlier timeouts of some names.</summary>
    /// <param name="doozer">The state's store.</param>
    /// <param name="statePath">The state's file.</param>
    /// <param name="names">The names, and whether the write schedules each again.</param>
    /// <param name="known">The pointers after the activation's previous commit, which the part updates.</param>
    public WritePart CreateReplacement(IDoozer doozer, string statePath, Dictionary<string, bool> names, KnownTimeouts known)
    {
        var pointers = known.Pointers is { } list ? Task.FromResult(list) : FindUnlessDeniedAsync(doozer, statePath);

        // A write whose outcome is unknown may have added some.
        known.Pointers = null;
        return new TimeoutsPart(doozer, pointers, names, known);
    }

    // A provider in another cluster has no files here, so its store's name is enough to select it.
    private async Task<List<TimeoutPointer>> FindUnlessDeniedAsync(IDoozer doozer, string statePath)
    {
        var pages = await Task.WhenAll(_providers.Value[doozer.Store].Select(ReadAsync)).ConfigureAwait(false);
        return [.. pages.SelectMany(static page => page).Select(static file => TimeoutPointer.TryParse(file.Path)).OfType<TimeoutPointer>()];

        async Task<DoozerEntry[]> ReadAsync(StreamFiles files)
        {
            try
            {
                var glob = TimeoutPointer.GlobOf(files, statePath);
                return (await doozer.ReadPageAsync(glob, after: null, MaxPointers).ConfigureAwait(false)).Entries;
            }
            catch (DoozerException denial) when (denial.Code == DoozerErrorCode.AccessDenied)
            {
                // The storage's token cannot have written a timeout where it may not even read.
                return [];
            }
        }
    }
}
