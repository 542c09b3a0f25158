using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Configuration;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Many clients, each with its own connection, read one value of 1 MiB at once from a node with the recommended heap. Then a
/// fifth of them write it at once. Every request must succeed.
/// </summary>
internal sealed class Crowd(int clients) : Workload
{
    private const string Path = "/large";

    // The clients share this process and the node's processors.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private readonly List<IHost> _orleansHosts = [];
    private readonly byte[] _value = [.. Enumerable.Range(0, 1 << 20).Select(static i => (byte)(i % 251))];

    public Fault[] Transports =>
    [
        new("tcp", _ => UseClientsAsync("tcp")), new("http", _ => UseHttpAsync()),
        new("orleans", _ => UseClientsAsync("orleans")),
    ];

    public override Task StartAsync() => Run.Own(Cluster.ConnectClient(isTcp: true)).CreateAsync(Path, _value, Run.Stop);

    public override Task<string> FinishAsync() => Task.FromResult($"{clients} clients were served on each transport");

    private async Task UseClientsAsync(string transport)
    {
        var all = new List<DoozerClient>();
        try
        {
            while (all.Count < clients)
            {
                all.Add(transport == "tcp" ? ConnectTcp() : await ConnectOrleansAsync());
                await all[^1].RevisionAsync(cancellationToken: Run.Stop);
            }

            await MeasureAsync(
                $"{transport} reads", clients, async i => Verify((await all[i].GetAsync(Path, default, Run.Stop))!.Value));
            await MeasureAsync(
                $"{transport} writes", clients / 5, i => all[i].SetAsync(Path, _value, Revision.Clobber, Run.Stop));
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
        Cluster.Uri,
        new() { SinglePort = true, RequestTimeout = Timeout, Identity = new() { Secret = Cluster.Secret } },
        NullLoggerFactory.Instance);

    private async Task<DoozerClient> ConnectOrleansAsync()
    {
        // Each refresh is a TLS handshake. With the default period, those of 1,000 clients would saturate two processors.
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => client.UseDoozerClustering(Cluster.Uri, identity: Cluster.Identity)
            .Configure<GatewayOptions>(gateways => gateways.GatewayListRefreshPeriod = TimeSpan.FromHours(1)));
        var host = builder.Build();
        _orleansHosts.Add(host);
        await host.StartAsync(Run.Stop);
        return new(host.Services.GetRequiredService<IGrainFactory>(), new() { RequestTimeout = Timeout });
    }

    private async Task UseHttpAsync()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout };
        http.DefaultRequestHeaders.Authorization = new("Bearer", Cluster.Secret);
        var file = new Uri($"http://{Cluster.Storage[0].Plan.Web}/api/raw?path={Path}");

        // No body is read until every response has begun.
        var responses = new HttpResponseMessage[clients];
        await MeasureAsync(
            "http headers", clients,
            async i => responses[i] = await http.GetAsync(file, HttpCompletionOption.ResponseHeadersRead, Run.Stop));
        await MeasureAsync("http reads", clients, async i =>
        {
            using var response = responses[i].EnsureSuccessStatusCode();
            Verify(await response.Content.ReadAsByteArrayAsync(Run.Stop));
        });
        await MeasureAsync("http writes", clients / 5, async _ =>
        {
            // HTTP has only conditional writes. A conflict is decided in the log, after the whole value has arrived.
            using var content = new ByteArrayContent(_value);
            using var response = await http.PutAsync(new Uri($"{file}&revision=0"), content, Run.Stop);
            if (response.StatusCode != System.Net.HttpStatusCode.Conflict)
            {
                throw new DrillFailure($"a write was not decided: {await response.Content.ReadAsStringAsync(Run.Stop)}");
            }
        });
    }

    private async Task MeasureAsync(string name, int count, Func<int, Task> request)
    {
        var started = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, count).Select(request));
        Cluster.RequireRunning();
        Run.Measure($"{count} {name}", TimeProvider.System.GetElapsedTime(started));
    }

    private void Verify(ReadOnlyMemory<byte> received) =>
        Require.That(received.Span.SequenceEqual(_value), $"a client received a wrong value of {received.Length} bytes");
}
