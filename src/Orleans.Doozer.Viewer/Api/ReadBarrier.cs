using System.Globalization;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>
/// Delays a read until this node's state is as current as the query parameters <c>fresh</c> and <c>revision</c> require. A read
/// is linearizable by default, and falls back to local state if no quorum confirms it in time.
/// </summary>
internal sealed class ReadBarrier(TimeProvider time)
{
    /// <summary>Marks a response that no quorum has confirmed.</summary>
    public const string StaleHeader = "Doozer-Stale";

    /// <summary>
    /// Limits the wait for a quorum and for a revision together, so that the response is sent within one second.
    /// </summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(750);

    private static readonly object ViewKey = new();

    /// <summary>Returns whether the request is answered from local state that may lack acknowledged writes.</summary>
    public static bool IsStale(HttpContext context) => context.Response.Headers.ContainsKey(StaleHeader);

    /// <summary>Sets the state that the rest of the request reads.</summary>
    public static StoreView Pin(HttpContext context, StoreView view)
    {
        context.Items[ViewKey] = view;
        return view;
    }

    /// <summary>
    /// Returns the latest state as of the request's first call, so that a route reads the state in which its token was valid.
    /// </summary>
    /// <exception cref="DoozerUnavailableException">The request has <c>fresh=true</c>, and no quorum responds.</exception>
    public async Task<StoreView> ReadLatestAsync(HttpContext context, ServingNode serving)
    {
        if (context.Items.TryGetValue(ViewKey, out var item) && item is StoreView pinned)
        {
            return pinned;
        }

        await WaitAsync(context, serving);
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

    private async Task WaitAsync(HttpContext context, ServingNode serving)
    {
        var query = context.Request.Query;
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.RequestAborted);
        switch (query["fresh"].ToString())
        {
            case "true":
                await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
                break;
            case "" when await TryReadAsync(serving, DoozerRead.Linearizable, deadline.Token):
                break;
            case "" or "false":
                context.Response.Headers[StaleHeader] = "true";
                break;
            default:
                throw ViewerException.BadRequest("the parameter fresh must be true or false");
        }

        if (long.TryParse(query["revision"], CultureInfo.InvariantCulture, out var revision)
            && revision > serving.Store.Current.Revision.Value)
        {
            // The route rejects the revision if it is still missing afterward.
            await TryReadAsync(serving, DoozerRead.AtLeast(new(revision)), deadline.Token);
        }

        context.RequestAborted.ThrowIfCancellationRequested();
    }

    private static async Task<bool> TryReadAsync(ServingNode serving, DoozerRead read, CancellationToken deadline)
    {
        try
        {
            await serving.Store.ReadAsync(read, deadline);
            return true;
        }
        catch (Exception exception) when (exception is OperationCanceledException or DoozerUnavailableException)
        {
            return false;
        }
    }
}
