using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Resolves the start revision of watches that begin "now". One request runs at a time. Watches that are created while it is in
/// flight share the next request, because the current one may return a revision from before their creation.
/// </summary>
/// <param name="connected">Completes when requests can be sent.</param>
/// <param name="query">Requests the store's revision and cluster id.</param>
internal sealed class WatchStartResolver(Task connected, Func<Task<ReadStatus>> query)
{
    private readonly Lock _lock = new();
    private Task _latest = connected;
    private Task<ReadStatus>? _next;

    /// <summary>
    /// Gets a task that completes when all watches created so far have started or failed. They observe every write made after
    /// that.
    /// </summary>
    public Task Latest => Volatile.Read(ref _latest);

    /// <summary>Resolves the start revision of a new watch.</summary>
    public Task<ReadStatus> ResolveAsync()
    {
        lock (_lock)
        {
            if (_next is not null)
            {
                return _next;
            }

            var request = _next = BackgroundWork.Run(() => ResolveAfterAsync(_latest));
            Volatile.Write(ref _latest, request);

            // The caller may never enumerate the watch.
            request.Abandon();
            return request;
        }
    }

    private async Task<ReadStatus> ResolveAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            _next = null;
        }

        return await query().ConfigureAwait(false);
    }
}
