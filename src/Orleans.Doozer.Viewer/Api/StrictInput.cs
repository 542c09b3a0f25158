using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>
/// Middleware that rejects a write with input that its route would ignore or misread, such as a misspelled TTL. The parameters
/// of a route are those of its handler. <see cref="ViewerJson"/> rejects the unknown fields of a body.
/// </summary>
internal sealed class StrictInput(RequestDelegate next)
{
    /// <summary>Gets the metadata of the routes that read their request's body.</summary>
    public static object ReadsBody { get; } = new();

    public async Task InvokeAsync(HttpContext context)
    {
        // The route for unknown requests has no methods, and reports its own error.
        if (!context.Request.IsRead() && context.GetEndpoint()?.Metadata is { } route
            && route.GetMetadata<IHttpMethodMetadata>() is not null)
        {
            RequireValidQuery(context.Request.Query, route);
            if (!route.Contains(ReadsBody) && await context.Request.Body.ReadAsync(new byte[1], context.RequestAborted) > 0)
            {
                throw Reject("this route takes no body; send its parameters in the query");
            }
        }

        await next(context);
    }

    private static void RequireValidQuery(IQueryCollection query, EndpointMetadataCollection route)
    {
        var types = route.GetOrderedMetadata<IParameterBindingMetadata>()
            .Where(parameter => parameter.ParameterInfo.ParameterType != typeof(HttpContext))
            .ToDictionary(
                parameter => parameter.Name,
                parameter => parameter.ParameterInfo.ParameterType,
                StringComparer.OrdinalIgnoreCase);
        foreach (var (name, values) in query)
        {
            if (!types.TryGetValue(name, out var type))
            {
                var known = types.Count == 0 ? "has no query parameters" : $"has only {string.Join(", ", types.Keys)}";
                throw Reject($"the query parameter '{name}' is unknown; this route {known}");
            }

            if (values.Count > 1)
            {
                throw Reject($"the query parameter {name} is repeated; send it once");
            }

            // ASP.NET Core takes empty text for a missing parameter, and reads 1,5 as 15.
            if (type != typeof(string) && string.IsNullOrWhiteSpace(values))
            {
                throw Reject($"the query parameter {name} is empty; give it a value, or leave it out");
            }

            if (type == typeof(double?) && !double.TryParse(values, NumberStyles.Float, CultureInfo.InvariantCulture, out _))
            {
                throw Reject($"the query parameter {name} is not a number; write seconds without a unit, such as 30 or 1.5");
            }
        }
    }

    private static ViewerException Reject(string cause) => ViewerException.BadRequest($"nothing was changed: {cause}");
}
