using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>
/// The process of the node. Unlike a <c>doozerd</c> for each row, it compiles its code only once, and reports its allocations
/// without the delay and the cost of a scrape.
/// </summary>
internal sealed class FeatureNode(string data) : IAsyncDisposable
{
    /// <summary>The request that replaces the node with an empty one. The answer is its client port.</summary>
    public const string Replace = "replace";

    /// <summary>The request for the process's <see cref="Usage"/>, which counts the requests on the client port.</summary>
    public const string Measure = "measure";

    public const int WebPortOffset = 5000;

    private readonly RequestCounter _requests = new("doozer.gateway.requests");
    private readonly string _directory = Path.Combine(data, $"node-{Environment.ProcessId}");
    private IHost? _host;

    public async Task<string> AnswerAsync(string request) =>
        request == Replace ? $"{await ReplaceAsync()}" : JsonSerializer.Serialize(Usage.OfThisProcess(_requests.Count));

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _requests.Dispose();
    }

    private async Task<int> ReplaceAsync()
    {
        await StopAsync();
        var port = TestPorts.Take(1, WebPortOffset, 10_000, 15_000, 20_000)[0];
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Orleans:Doozer:Address"] = $"127.0.0.1:{port}",
            ["Orleans:Doozer:DataDirectory"] = _directory,
            ["Orleans:Doozer:Temporary"] = "true",
        });
        builder.UseOrleans(silo => silo.UseEmbeddedDoozer());
        _host = builder.Build();
        await _host.StartAsync();
        return port;
    }

    private async Task StopAsync()
    {
        if (_host is null)
        {
            return;
        }

        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
        _host = null;
        Directory.Delete(_directory, recursive: true);
    }
}
