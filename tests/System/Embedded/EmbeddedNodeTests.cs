using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Uses the CLI, the HTTP API and the health checks of an embedded silo with two stores and a secret.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class EmbeddedNodeTests(EmbeddedNodeTests.Silo silo) : IClassFixture<EmbeddedNodeTests.Silo>
{
    private const string Secret = "4fb1c9d27e6a53088b0e7a95f3d1c642";

    [Fact]
    public async Task Store_SelectedByName_ReceivesTheWriteAlone()
    {
        await SucceedAsync("--store", "prices", "put", "/selected", "9.90");

        Assert.Equal("9.90", await SucceedAsync("get", "/selected", "--store", "prices"));
        Assert.Equal(3, (await DoozerAsync("get", "/selected")).ExitCode);
        Assert.Equal((HttpStatusCode.OK, "9.90"), await GetAsync("/stores/prices/api/raw?path=/selected", Secret));
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync("/api/raw?path=/selected", Secret)).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync("/stores/prices/api/raw?path=/selected", null)).Status);
    }

    [Fact]
    public async Task Store_IsUnknown_FailsAndListsTheStores()
    {
        var result = await DoozerAsync("--store", "price", "put", "/unknown", "1");

        Assert.Equal(2, result.ExitCode);
        Assert.Contains("'default' and 'prices' only", result.Error, StringComparison.Ordinal);
        Assert.Contains(
            "it has: default, prices", (await GetAsync("/stores/price/api/tree?path=/", Secret)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AccessToken_UsedForAnotherStore_IsRejected()
    {
        var token = (await SucceedAsync("access", "add", "reader", "--read", "/**", "--operate")).Trim();
        var credentials = new Dictionary<string, string> { ["DOOZER_TOKEN"] = token };

        var read = await Programs.RunAsync(
            Programs.Doozer, ["--store", "prices", "rev"], uri: silo.Uri, environment: credentials);
        var status = await Programs.RunAsync(Programs.Doozer, ["status"], uri: silo.Uri, environment: credentials);

        Assert.Matches("access tokens .*'default' only", read.Error);
        Assert.Equal((0, ""), (status.ExitCode, status.Error));
        Assert.Matches("prices +.*UNKNOWN: an access token", status.Output);
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/stores/default/api/tree?path=/", token)).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await GetAsync("/stores/prices/api/tree?path=/", token)).Status);
    }

    [Theory]
    [InlineData("default", "doozerd: restored")]
    [InlineData("prices", "doozerd: store prices: restored")]
    [InlineData("all", "; store prices: restored")]
    [InlineData("library", "; store prices: restored")]
    public async Task Backup_OfEachKind_RestoresItsStoresOrWarns(string kind, string restored)
    {
        var file = Path.Combine(silo.Root, kind);
        if (kind == "library")
        {
            await using var stream = File.Create(file);
            Assert.Equal(["default", "prices"], (await silo.Cluster.GetService<DoozerBackup>(0).WriteAsync(stream)).Keys);
        }
        else
        {
            string[] options = kind == "all" ? [] : ["--store", kind];
            var backup = await DoozerAsync(["backup", file, .. options]);
            Assert.Equal(kind != "all", backup.Error.Contains("omits other stores", StringComparison.Ordinal));
        }

        var restore = await Programs.RunAsync(
            Programs.Doozerd, ["restore", file, "-d", file + "-data", "--external-membership", "--all-stopped", "--temporary"]);

        Assert.Equal(0, restore.ExitCode);
        Assert.Contains(restored, restore.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task HealthChecks_WhileTheSiloServesAndAfterItStopped_ReportItsState()
    {
        var checks = silo.Cluster.GetService<HealthCheckService>(0);
        await Wait.UntilAsync(
            async () => (await checks.CheckHealthAsync()).Status == HealthStatus.Healthy, "the node is healthy");
        var viewer = silo.Cluster.GetService<Viewer.ViewerNode>(0);

        viewer.Pause(Viewer.ViewerNode.Stopped, "the node is stopping");
        var report = await checks.CheckHealthAsync();
        viewer.ServeStores(silo.Cluster.Node(0).Services, ["default", "prices"]);

        Assert.Equal(HealthStatus.Healthy, report.Entries["doozer-live"].Status);
        Assert.Equal(HealthStatus.Unhealthy, report.Entries["doozer-ready"].Status);
        Assert.StartsWith("the node is stopping", report.Entries["doozer-ready"].Description, StringComparison.Ordinal);
    }

    private Task<ProgramResult> DoozerAsync(params string[] arguments) => Programs.RunAsync(
        Programs.Doozer, arguments, uri: silo.Uri, environment: new Dictionary<string, string> { ["DOOZER_SECRET"] = Secret });

    private async Task<string> SucceedAsync(params string[] arguments)
    {
        var result = await DoozerAsync(arguments);
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }

    private async Task<(HttpStatusCode Status, string Text)> GetAsync(string route, string? bearer)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = bearer is null ? null : new("Bearer", bearer);
        using var response = await http.GetAsync(new Uri(silo.Web + route));
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>The silo, in this process.</summary>
    public sealed class Silo : IAsyncLifetime
    {
        private readonly int[] _ports = TestPorts.Take(2);

        internal DoozerTestCluster Cluster { get; private set; } = null!;

        internal string Root { get; } = Directory.CreateTempSubdirectory("doozer-embedded-").FullName;

        internal string Uri => $"doozer:?ca=127.0.0.1:{_ports[0]}";

        internal string Web => $"http://127.0.0.1:{_ports[1]}";

        public async Task InitializeAsync() => Cluster = await DoozerTestCluster.StartAsync(1, options =>
        {
            options.StartTimeout = TestTimes.Hang;
            options.ConfigureNode = (_, node) => node.Stores.Add("prices");
            options.ConfigureSilo = silo => silo
                .AddDoozerEndpoints(endpoints =>
                {
                    endpoints.Listen = $"127.0.0.1:{_ports[0]}";
                    endpoints.Web = $"127.0.0.1:{_ports[1]}";
                    endpoints.Identity = new() { Secret = Secret };

                    // The test cluster's Orleans ports have no credentials.
                    endpoints.Insecure = true;
                })
                .Services.AddHealthChecks().AddDoozerNode();
        });

        public async Task DisposeAsync()
        {
            await Cluster.DisposeAsync();
            Directory.Delete(Root, recursive: true);
        }
    }
}
