using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orleans.Doozer.SystemTests.Documentation;
using Orleans.Doozer.SystemTests.Kubernetes;

namespace Orleans.Doozer.SystemTests;

/// <summary>A real Prometheus with the manual's configuration and the shipped rules. Only their times are shorter.</summary>
internal sealed class Prometheus : IDisposable
{
    private static readonly string Section = Manual.Section("docs/operations/monitoring.md", "Prometheus and OpenTelemetry");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly ChildProcess _process;

    /// <summary>Starts the server. <paramref name="targetOf"/> returns the targets 0 to 2.</summary>
    public Prometheus(Sandbox sandbox, string token, Func<int, string> targetOf)
    {
        var settings = Assert.Single(Manual.Blocks(Section, "yaml")).Replace("15s", "3s", StringComparison.Ordinal);
        settings = Regex.Replace(settings, @"db\d:8000", target => targetOf(target.Value[2] - '1'));
        File.WriteAllText(Path.Combine(sandbox.Folder, "prometheus.yml"), settings + "global: { evaluation_interval: 1s }\n");
        File.WriteAllText(Path.Combine(sandbox.Folder, "doozer.token"), token);
        var rules = Regex.Replace(Manual.Read("silo/monitoring/alerts.yml"), @"(for: \d+)m", "$1s");
        File.WriteAllText(Path.Combine(sandbox.Folder, "alerts.yml"), rules);
        string[] command = [.. sandbox.Wrapper, "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series"];
        _process = ChildProcess.StartWithLog("prometheus", command, sandbox.Folder);
        _http.BaseAddress = new($"http://{sandbox.Address}:9090/api/v1/");
    }

    /// <summary>Returns the target that the manual gives for a host.</summary>
    public static string FindTarget(string host) =>
        Assert.Single(Manual.Names(Section, column: 1), target => target.StartsWith(host, StringComparison.Ordinal));

    /// <summary>Waits until a query has a result.</summary>
    public async Task WaitForAsync(string query)
    {
        try
        {
            await Wait.UntilAsync(() => HasResultAsync(query), query);
        }
        catch (TimeoutException exception)
        {
            Assert.Fail($"{exception.Message}: {await ReadTargetsAsync()}");
        }
    }

    public Task<string> ReadTargetsAsync() => _http.GetStringAsync("targets");

    public void Dispose()
    {
        _process.Dispose();
        _http.Dispose();
    }

    private async Task<bool> HasResultAsync(string query)
    {
        Assert.False(_process.HasExited, _process.LogTail());
        try
        {
            var answer = await _http.GetFromJsonAsync<JsonNode>($"query?query={Uri.EscapeDataString(query)}");
            return answer!["data"]!["result"]!.AsArray().Count > 0;
        }
        catch (HttpRequestException)
        {
            // The server is still starting.
            return false;
        }
    }
}
