using System.Net;
using System.Text;

namespace Orleans.Doozer.SystemTests;

/// <summary>Checks that a node exports metrics as the standard OpenTelemetry variables specify.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CollectorTests
{
    [Fact]
    public async Task Doozerd_VariablesOfOpenTelemetry_SendsOnlyItsMetricsThereUnderThatName()
    {
        var port = TestPorts.Take();
        using var collector = new HttpListener { Prefixes = { $"http://127.0.0.1:{port}/" } };
        collector.Start();
        var own = TestPorts.TakeForDoozerd(1)[0];
        var web = TestPorts.Take();
        await using var node = new DoozerdProcess("127.0.0.1", own, ["-l", $"127.0.0.1:{own}", "-w", $"127.0.0.1:{web}", "--memory"]);
        node.Environment["OTEL_SERVICE_NAME"] = "locks-of-the-shop";
        node.Environment["OTEL_RESOURCE_ATTRIBUTES"] = "service.instance.id=on-db2";
        node.Environment["OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"] = $"http://127.0.0.1:{port}/here";
        node.Environment["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf";
        node.Environment["OTEL_METRIC_EXPORT_INTERVAL"] = "200";
        node.Environment["OTEL_EXPORTER_OTLP_LOGS_ENDPOINT"] = $"http://127.0.0.1:{port}/logs";
        node.Environment["OTEL_BLRP_SCHEDULE_DELAY"] = "1";
        await node.StartAsync();
        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", "wrong") } };

        for (var exports = 0; exports < 3;)
        {
            var call = await collector.GetContextAsync().WaitAsync(TimeSpan.FromSeconds(30));
            using var reader = new StreamReader(call.Request.InputStream, Encoding.Latin1);
            var text = await reader.ReadToEndAsync();
            call.Response.Close();
            Assert.Equal("/here", call.Request.RawUrl);
            Assert.Contains("locks-of-the-shop", text, StringComparison.Ordinal);
            Assert.Contains("on-db2", text, StringComparison.Ordinal);
            if (text.Contains("doozer.", StringComparison.Ordinal))
            {
                // A wrong secret is logged with the client's address, which must not reach the collector.
                using var rejected = await client.GetAsync(new Uri($"http://127.0.0.1:{web}/api/session"));
                Assert.Equal(HttpStatusCode.Unauthorized, rejected.StatusCode);
                exports++;
            }
        }
    }
}
