using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Pages;

/// <summary>Serves the single-page application at each of its client-side routes, and its static files.</summary>
internal sealed class PageRoutes(EmbeddedFiles files)
{
    private static readonly string[] Views =
    [
        "/", "/tree/{**path}", "/events", "/history/{**path}", "/locks", "/jobs", "/streams", "/services", "/tokens", "/cluster",
        "/paxos", "/space", "/charts", "/signin",
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        foreach (var view in Views)
        {
            routes.MapMethods(view, ApiRouting.ReadMethods, () => files.Index);
        }

        routes.MapMethods("/api", ApiRouting.ReadMethods, () => files.Api);
        routes.MapMethods("/{**name}", ApiRouting.ReadMethods, (string name) => files.Get(name));
    }
}
