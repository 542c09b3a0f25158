using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The rules for HTTP methods that all routes below <c>/api</c> share.</summary>
internal static class ApiRouting
{
    /// <summary>The methods that change nothing. Every route that supports GET also supports HEAD (RFC 9110, 9.3.2).</summary>
    public static readonly string[] ReadMethods = [HttpMethods.Get, HttpMethods.Head];

    public static bool IsRead(this HttpRequest request) =>
        HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    /// <summary>Rejects the requests that match no route. Otherwise the catch-all route of the web UI's files would decide
    /// between 404 and 405, and routing would send a 405 without a body.</summary>
    public static void MapUnknown(IEndpointRouteBuilder routes) => routes.Map("/api/{**name}", context =>
    {
        var path = context.Request.Path.Value!.TrimEnd('/');
        var allowed = string.Join(", ", routes.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
            .Where(route => path.Equals(route.RoutePattern.RawText, StringComparison.OrdinalIgnoreCase))
            .SelectMany(route => route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [])
            .Order(StringComparer.Ordinal));
        if (allowed.Length == 0)
        {
            throw ViewerException.NotFound("no such API route; GET /api lists the routes");
        }

        context.Response.Headers.Allow = allowed;
        throw new ViewerException(StatusCodes.Status405MethodNotAllowed, "badRequest", $"{path} supports only {allowed}");
    });
}
