using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Configuration;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Many clients, each with its own connection, read one value of 1 MiB at once from a node with the recommended heap. Then a
/// fifth of them write it at once. Every request must succeed.
/// </summary>
internal sealed class Crowd(ScriptRun run, SmallCluster cluster, int webPort, int clients)
{
    public static readonly string[] Transports = ["tcp", "http", "orleans"];
    private const string Path = "/large";

    // The clients share this process and the node's processors.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private readonly ClusterIdentity _identity = ClusterIdentity.FromSecret(cluster.Secret);
    private readonly List<IHost> _orleansHosts = [];
    private readonly byte[] _value = [.. Enumerable.Range(0, 1 << 20).Select(static i => (byte)(i % 251))];

    public static Command CreateCommand(Option<int> clients, Option<string?> doozerd)
    {
        var only = new Option<string[]>("--only") { Description = "Which transports.", DefaultValueFactory = _ => Transports };
        only.AcceptOnlyFromAmong(Transports);
        var command = new Command("crowd", "Many clients transfer 1 MiB at once on a small node.") { clients, only, doozerd };
        command.SetAction((parsed, stop) =>
            RunAsync(parsed.GetValue(doozerd), parsed.GetValue(clients), parsed.GetRequiredValue(only), stop));
        return command;
    }

    public static Task<int> RunAsync(string? doozerd, int clients, string[] transports, CancellationToken stop)
    {
        var web = TestPorts.Take();
        var plan = ClusterPlan.OnLoopback(1) with { Web = web };
        return ScriptRun.RunAsync(
            run => SmallCluster.RunAsync(
                run, plan, doozerd, cluster => new Crowd(run, cluster, web, clients).RunAsync(transports)),
            stop);
    }

    private async Task<string> RunAsync(string[] transports)
    {
        await using var writer = cluster.ConnectOperator();
        await writer.CreateAsync(Path, _value, run.Stop);
        foreach (var transport in transports)
        {
            await (transport == "http" ? UseHttpAsync() : UseClientsAsync(transport));
        }

        return $"{clients} clients were served on {string.Join(", ", transports)}";
    }

    private async Task UseClientsAsync(string transport)
    {
        var all = new List<DoozerClient>();
        try
        {
            while (all.Count < clients)
            {
                all.Add(transport == "tcp" ? ConnectTcp() : await ConnectOrleansAsync());
                await all[^1].RevisionAsync(cancellationToken: run.Stop);
            }

            run.Print($"{clients} {transport} clients are connected");
            await MeasureAsync(
                $"{transport} reads", clients, async i => Verify((await all[i].GetAsync(Path, default, run.Stop))!.Value));
            await MeasureAsync(
                $"{transport} writes", clients / 5, i => all[i].SetAsync(Path, _value, Revision.Clobber, run.Stop));
        }
        finally
        {
            await Task.WhenAll(all.Select(client => client.DisposeAsync().AsTask()));
            await Task.WhenAll(_orleansHosts.Select(host => host.StopAsync()));
            _orleansHosts.ForEach(host => host.Dispose());
            _orleansHosts.Clear();
        }
    }

    private DoozerClient ConnectTcp() => DoozerClient.Connect(
        cluster.Uri,
        new() { SinglePort = true, RequestTimeout = Timeout, Identity = new() { Secret = cluster.Secret } },
        NullLoggerFactory.Instance);

    private async Task<DoozerClient> ConnectOrleansAsync()
    {
        // Each refresh is a TLS handshake. With the default period, those of 1,000 clients would saturate two processors.
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => client.UseDoozerClustering(cluster.Uri, identity: _identity)
            .Configure<GatewayOptions>(gateways => gateways.GatewayListRefreshPeriod = TimeSpan.FromHours(1)));
        var host = builder.Build();
        _orleansHosts.Add(host);
        await host.StartAsync(run.Stop);
        return new(host.Services.GetRequiredService<IGrainFactory>(), new() { RequestTimeout = Timeout });
    }

    private async Task UseHttpAsync()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout };
        http.DefaultRequestHeaders.Authorization = new("Bearer", cluster.Secret);
        var file = new Uri($"http://127.0.0.1:{webPort}/api/raw?path={Path}");

        // No body is read until every response has begun.
        var responses = new HttpResponseMessage[clients];
        await MeasureAsync(
            "http headers", clients,
            async i => responses[i] = await http.GetAsync(file, HttpCompletionOption.ResponseHeadersRead, run.Stop));
        await MeasureAsync("http reads", clients, async i =>
        {
            using var response = responses[i].EnsureSuccessStatusCode();
            Verify(await response.Content.ReadAsByteArrayAsync(run.Stop));
        });
        await MeasureAsync("http writes", clients / 5, async _ =>
        {
            // HTTP has only conditional writes. A conflict is decided in the log, after the whole value has arrived.
            using var content = new ByteArrayContent(_value);
            using var response = await http.PutAsync(new Uri($"{file}&revision=0"), content, run.Stop);
            if (response.StatusCode != System.Net.HttpStatusCode.Conflict)
            {
                throw new ScriptFailure($"a write was not decided: {await response.Content.ReadAsStringAsync(run.Stop)}");
            }
        });
    }

    private async Task MeasureAsync(string name, int count, Func<int, Task> request)
    {
        var started = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, count).Select(request));
        cluster.RequireRunning();
        run.Print($"{count} {name} in {ScriptRun.Since(started)}");
    }

    private void Verify(ReadOnlyMemory<byte> received)
    {
        if (!received.Span.SequenceEqual(_value))
        {
            throw new ScriptFailure($"a client received a wrong value of {received.Length} bytes");
        }
    }
}
