using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Transforms;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Starts YARP in front of a node, configured as the security reference requires.</summary>
internal static class ReverseProxy
{
    public static async Task<WebApplication> StartAsync(string node)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{TestPorts.Take()}");
        builder.Services.AddRouting().AddHttpForwarder();
        var proxy = builder.Build();
        proxy.MapForwarder("/{**rest}", node, transforms => transforms.AddOriginalHost(useOriginal: true));
        await proxy.StartAsync();
        return proxy;
    }
}
