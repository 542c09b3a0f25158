using System.Globalization;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>
/// Delays a read until this node's state is as current as the query parameters <c>fresh</c> and <c>revision</c> require. A read
/// is linearizable or fails, unless <c>fresh=false</c> asks for local state.
/// </summary>
internal sealed class ReadBarrier(TimeProvider time)
{
    /// <summary>Marks a response that no quorum has confirmed.</summary>
    public const string StaleHeader = "Doozer-Stale";

    private static readonly TimeSpan BriefWait = TimeSpan.FromMilliseconds(750);

    // This outlasts an election, so that a change of leader does not interrupt the streams.
    private static readonly TimeSpan StreamTimeout = TimeSpan.FromSeconds(2);
    private static readonly object ViewKey = new();
    private readonly CachedQuery<bool> _hasQuorum = new(TimeSpan.FromMilliseconds(900), time);

    /// <summary>Returns whether the request is answered from local state that may lack acknowledged writes.</summary>
    public static bool IsStale(HttpContext context) => context.Response.Headers.ContainsKey(StaleHeader);

    /// <summary>Sets the state that the rest of the request reads.</summary>
    public static StoreView Pin(HttpContext context, StoreView view)
    {
        context.Items[ViewKey] = view;
        return view;
    }

    /// <summary>Waits until this node has every acknowledged write, or marks the response if it asks for local state.</summary>
    /// <exception cref="ViewerException">The request needs a quorum, and none responds.</exception>
    public static async Task ConfirmAsync(HttpContext context, ServingNode serving)
    {
        var fresh = context.Request.Query["fresh"].ToString();
        if (fresh == "false")
        {
            context.Response.Headers[StaleHeader] = "true";
            return;
        }

        if (fresh is not ("" or "true"))
        {
            throw ViewerException.BadRequest("the parameter fresh must be true or false");
        }

        try
        {
            await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        }
        catch (DoozerUnavailableException exception)
        {
            // The web UI sends the parameter, and its user cannot change it.
            var alternative = context.Request.Query.ContainsKey("fresh") ? "" : ", or add fresh=false for a local read, which may be stale";
            throw ViewerException.Unavailable($"{exception.Message}. Retry at another node{alternative}");
        }
    }

    /// <summary>Returns the latest state if a quorum answers promptly, and otherwise the local one.</summary>
    public async Task<StoreView> ReadAvailableAsync(HttpContext context, ServingNode serving)
    {
        await TryReadAsync(serving, DoozerRead.Linearizable, BriefWait, context.RequestAborted);
        return serving.Store.Current;
    }

    /// <summary>Determines whether a quorum confirms this node's state. All open streams share one check.</summary>
    public Task<bool> HasQuorumAsync(ServingNode serving) =>
        _hasQuorum.GetAsync(serving, () => TryReadAsync(serving, DoozerRead.Linearizable, StreamTimeout, serving.Stopped));

    /// <summary>
    /// Returns the latest state as of the request's first call, so that a route reads the state in which its token was valid.
    /// </summary>
    /// <exception cref="ViewerException">The request needs a quorum, and none responds.</exception>
    public async Task<StoreView> ReadLatestAsync(HttpContext context, ServingNode serving)
    {
        if (context.Items.TryGetValue(ViewKey, out var item) && item is StoreView pinned)
        {
            return pinned;
        }

        await ConfirmAsync(context, serving);
        if (long.TryParse(context.Request.Query["revision"], CultureInfo.InvariantCulture, out var revision)
            && revision > serving.Store.Current.Revision.Value)
        {
            // The route rejects the revision if it is still missing afterward.
            await TryReadAsync(serving, DoozerRead.AtLeast(new(revision)), BriefWait, context.RequestAborted);
        }

        context.RequestAborted.ThrowIfCancellationRequested();
        return Pin(context, serving.Store.Current);
    }

    /// <summary>
    /// Waits for a revision that this node has not applied yet. Applied revisions are immutable and need no quorum.
    /// </summary>
    /// <exception cref="ViewerException">The revision is newer than the state that the request reads.</exception>
    public async Task WaitForRevisionAsync(HttpContext context, ServingNode serving, long revision)
    {
        if (!context.Items.ContainsKey(ViewKey) && revision <= serving.Store.Current.Revision.Value)
        {
            return;
        }

        var latest = (await ReadLatestAsync(context, serving)).Revision;
        if (revision > latest.Value)
        {
            throw ViewerException.BadRequest($"the revision must be between 1 and {latest}");
        }
    }

    private async Task<bool> TryReadAsync(
        ServingNode serving, DoozerRead read, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(limit, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await serving.Store.ReadAsync(read, deadline.Token);
            return true;
        }
        catch (Exception exception) when (exception is OperationCanceledException or DoozerUnavailableException)
        {
            return false;
        }
    }
}
