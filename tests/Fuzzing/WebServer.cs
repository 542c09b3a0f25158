using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Hosts the web UI without a socket, taking requests in the form in which Kestrel passes them on.</summary>
internal sealed class WebServer : IServer
{
    private Func<IFeatureCollection, Task>? _serve;

    public IFeatureCollection Features { get; } = new FeatureCollection();

    public static async Task<WebServer> StartAsync(ViewerNode node, DoozerViewerOptions options, ErrorRecorder alarm, TimeProvider time)
    {
        var server = new WebServer();
        await ViewerHost.Build(
            node, options, web => web.ConfigureServices(services => services.AddSingleton<IServer>(server)),
            logging => logging.AddProvider(alarm).AddFilter("Microsoft", LogLevel.Warning), time).StartAsync();
        return server;
    }

    public Task ServeAsync(HttpContext request) => _serve!(request.Features);

    public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
        where TContext : notnull
    {
        _serve = async features =>
        {
            var response = new CompletableResponse();
            features.Set<IHttpResponseFeature>(response);
            var context = application.CreateContext(features);
            await application.ProcessRequestAsync(context);
            await response.CompleteAsync();
            application.DisposeContext(context, null);
        };
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
    }
}
