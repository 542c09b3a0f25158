using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Answers one store's reads of versioned directories at revisions that have left the history.</summary>
internal sealed class VersionReader(TimeProvider time)
{
    // A listing reads the same revision once for each entry or page. The reference is weak, because no share of the memory
    // budget covers a reconstructed view.
    private readonly WeakReference<Reconstruction?> _last = new(null);

    /// <summary>Returns a view that contains at least the scope as it was at a revision.</summary>
    /// <exception cref="DoozerTooLateException">The versions do not reach back to that revision.</exception>
    public async Task<StoreView> ReadAsync(
        StoreVersions versions, string scope, Revision revision, CancellationToken cancellationToken)
    {
        // The caller may be a connection's reading loop, which must continue with other requests.
        await Task.Yield();
        using var work = new SlowWorkLimiter(time);
        await work.YieldAsync(cancellationToken).ConfigureAwait(false);
        if (_last.TryGetTarget(out var last) && last.View.Revision == revision && DoozerPath.IsAtOrBelow(scope, last.Scope))
        {
            // The versions may have been purged since.
            versions.RequireKnown(scope, revision);
            return last.View;
        }

        var view = versions.Reconstruct(scope, revision);
        _last.SetTarget(new(scope, view));
        return view;
    }

    private sealed record Reconstruction(string Scope, StoreView View);
}
