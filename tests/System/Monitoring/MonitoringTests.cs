using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orleans.Doozer.SystemTests.Documentation;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests the alert rules and the dashboard in silo/monitoring.</summary>
public sealed partial class MonitoringTests
{
    private const string Folder = "silo/monitoring";

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Metrics_NamedByTheRulesAndTheDashboard_ExistOnARunningNode()
    {
        using var authority = new TestCertificateAuthority();
        authority.Write("node", days: 90);
        var (files, port, web) = (authority.FilesOf("node"), TestPorts.TakeForDoozerd(1)[0], $"127.0.0.1:{TestPorts.Take()}");
        var data = Directory.CreateTempSubdirectory("doozer-metrics-").FullName;
        var names = ListRuleMetrics().Where(name => !IsOfStreams(name)).ToHashSet();
        string[] options =
            ["-l", $"127.0.0.1:{port}", "-w", web, "-d", data, "--tlscert", files.Certificate!, "--tlskey", files.Key!];
        await using (var node = new DoozerdProcess("127.0.0.1", port, options))
        {
            await node.StartAsync();
#pragma warning disable CA5359 // The test has just created this certificate.
            using var http = new HttpClient(
                new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true } });
#pragma warning restore CA5359

            // The gauges of connections and tokens, and the histograms, appear with their first event.
            var trust = new Dictionary<string, string> { ["DOOZER_TLSCA"] = files.Authority! };
            foreach (var (path, value) in new[] { ("/ctl/access/shop", "key unused\n"), ("/ctl/quota/shop", "quota=1000\n") })
            {
                var put = await Programs.RunAsync(
                    Programs.Doozer, ["put", path], uri: node.Uri, input: value, environment: trust);
                Assert.True(put.ExitCode == 0, put.Error);
            }

            await http.GetStringAsync(new Uri($"https://{web}/api/tree?path=/&fresh=true"));
            var exposed = (await http.GetStringAsync(new Uri($"https://{web}/metrics"))).Split('\n').Select(
                line => line.Split('{', ' ')[0]);

            Assert.Contains("doozer_writable", names);
            Assert.Empty(names.Except(exposed));
        }

        Directory.Delete(data, recursive: true);
    }

    [UnixFact("promtool")]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Rules_TestedWithPromtool_FireOnlyForTheAffectedNode()
    {
        var result = await Programs.RunAsync("promtool", ["test", "rules", Manual.PathOf($"{Folder}/alerts.test.yml")]);

        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        Assert.Equal(AlertsIn("alerts.yml"), AlertsIn("alerts.test.yml"));

        static HashSet<string> AlertsIn(string file) =>
            [.. Alert().Matches(Manual.Read($"{Folder}/{file}")).Select(match => match.Groups[1].Value)];
    }

    [UnixFact("promtool")]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Queries_OfTheDashboard_AreValidPromQL()
    {
        var rules = Queries().Select((query, number) =>
            $"  - {{ record: panel{number}, expr: '{query.Replace("$__rate_interval", "1m", StringComparison.Ordinal)}' }}\n");

        var result = await Programs.RunAsync(
            "promtool", ["check", "rules", "/dev/stdin"], input: $"groups:\n- name: dashboard\n  rules:\n{string.Concat(rules)}");

        Assert.True(result.ExitCode == 0, result.Output + result.Error);
    }

    internal static IEnumerable<string> ListRuleMetrics() =>
        Metric().Matches(Manual.Read($"{Folder}/alerts.yml") + string.Join('\n', Queries())).Select(match => match.Value);

    /// <summary>
    /// Determines whether only silos with streams have a metric or label. <c>StreamGuideTests</c> checks those.
    /// </summary>
    internal static bool IsOfStreams(string name) => name.StartsWith("doozer_stream_", StringComparison.Ordinal);

    private static IEnumerable<string> Queries() => JsonNode.Parse(Manual.Read($"{Folder}/dashboard.json"))!["panels"]!.AsArray()
        .SelectMany(panel => panel!["targets"]!.AsArray()).Select(target => $"{target!["expr"]}");

    [GeneratedRegex(@"\b(doozer|dotnet)_[a-z_]+")]
    private static partial Regex Metric();

    [GeneratedRegex(@"alert(?:name)?: (\w+)")]
    private static partial Regex Alert();
}
