using Microsoft.AspNetCore.Http;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>
/// Selects a request's store by the prefix <c>/stores/NAME</c>, and removes the prefix before routing. The store is part of the
/// path, because an earlier version would ignore a query parameter and use its default store.
/// </summary>
internal sealed class StorePrefix(RequestDelegate next)
{
    private static readonly object StoreKey = new();

    /// <summary>Returns the store that a request names, or null if it has no prefix.</summary>
    public static string? Of(HttpContext context) => context.Items.TryGetValue(StoreKey, out var store) ? store as string : null;

    public Task InvokeAsync(HttpContext context)
    {
        if (context.Request.Path.StartsWithSegments("/stores", StringComparison.Ordinal, out var rest) && rest.HasValue)
        {
            var parts = rest.Value[1..].Split('/', 2);
            context.Items[StoreKey] = parts[0];
            context.Request.Path = new PathString("/" + parts.ElementAtOrDefault(1));
        }

        return next(context);
    }
}
