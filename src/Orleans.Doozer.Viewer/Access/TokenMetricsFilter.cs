using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>
/// Removes from <c>/metrics</c> the series of the tokens that <c>/api/tokens</c> hides from the caller. The exporter shares one
/// response between all callers, so its text is filtered.
/// </summary>
internal static partial class TokenMetricsFilter
{
    /// <summary>The permission of a monitoring system's token, which receives every series.</summary>
    private static readonly Glob AllMetrics = Glob.Parse("/metrics/**");

    public static async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (TokenAuthorization.CallerOf(context).Token is not { } caller || caller.AuthorizeRead(AllMetrics) is null)
        {
            await next(context);
            return;
        }

        // A compressed response could not be filtered.
        context.Request.Headers.AcceptEncoding = default;
        var body = context.Response.Body;
        using var buffer = new MemoryStream();
        context.Response.Body = buffer;
        try
        {
            await next(context);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
        }
        finally
        {
            context.Response.Body = body;
        }

        var lines = Encoding.UTF8.GetString(buffer.ToArray()).Split('\n').Where(line => IsVisible(line, caller));
        context.Response.ContentLength = null;
        await context.Response.WriteAsync(string.Join('\n', lines), context.RequestAborted);
    }

    private static bool IsVisible(string line, Principal caller) =>
        TokenLabel().Match(line) is not { Success: true } label
        || caller.AuthorizeRead(AccessEntry.PathOf(label.Groups[1].Value)) is null;

    [GeneratedRegex("[{,]token=\"([^\"]*)\"")]
    private static partial Regex TokenLabel();
}
