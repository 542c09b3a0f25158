using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Runs two instances of a well-behaved application beside processes with the <see cref="NeighborLoad"/>. With the default
/// timeouts, the application must lose no lock, repeat no job, receive its settings, stay discoverable, and always connect.
/// </summary>
internal sealed class Tenants : Workload
{
    private const int Neighbors = 3;
    private static readonly TimeSpan StepLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan HangLimit = TimeSpan.FromMinutes(2);
    private readonly ConcurrentDictionary<DateTimeOffset, int> _jobRuns = [];
    private IHost[] _instances = [];
    private HashSet<Revision> _announced = [];
    private DoozerClient _admin = null!;
    private IDoozerLock _held = null!;
    private string _token = "";
    private int _rejectedSettings;

    public override async Task StartAsync()
    {
        await Cluster.RunCliAsync(["status", "--wait"]);
        _admin = Run.Own(Cluster.ConnectClient(isTcp: true));
        await _admin.CreateAsync(NeighborLoad.LargeFile, new byte[1 << 20]);
        await Task.WhenAll(
            Enumerable.Range(0, 1000).Select(i => _admin.CreateAsync($"{NeighborLoad.SmallFiles}/{i}", new byte[500])));
        await _admin.CreateAsync("/config/shop/Round", "starting");
        _token = await AddTokenAsync("shop", "--quota", "1MiB", "--rate", "200");
        _instances = [await StartInstanceAsync(1), await StartInstanceAsync(2)];
        _held = Run.Own(await ClientOf(_instances[0]).AcquireLockAsync("shop/held", Run.Stop));
        _announced = await ListEndpointsAsync(_admin);
        for (var i = 0; i < Neighbors; i++)
        {
            await StartNeighborAsync();
        }
    }

    public override async Task CheckRoundAsync()
    {
        await StepAsync("connection", ConnectAsync);
        await StepAsync("lock handover", () => HandOverAsync(ClientOf(_instances[0]), ClientOf(_instances[1])));
        await StepAsync("setting", () => ChangeSettingAsync($"{Run.Round.Number:D8}"));
        await StepAsync("discovery", () => DiscoverAsync(_instances[1]));
        await StepAsync("next job run", WaitForJobAsync);
        Require.That(!_held.Lost.IsCancellationRequested, "the application lost its long-held lock");
        Require.That(_jobRuns.Values.All(runs => runs == 1), "the application repeated a job run");
    }

    public override async Task<string> FinishAsync()
    {
        var idle = Cluster.Of(Role.Client).Find(neighbor => !neighbor.Events(DrillEventKind.Flooded).Any());
        Require.That(idle is null, $"no flood of {idle} reached the nodes");
        Require.That(_rejectedSettings < Run.Rounds.Count, "every setting was rejected, so none could reach the application");
        await Task.WhenAll(Cluster.Of(Role.Client).Select(neighbor => neighbor.KillAsync()));
        Require.That(_announced.SetEquals(await ListEndpointsAsync(_admin)), "an instance lost its registration");
        return $"{_jobRuns.Count} job runs; {_rejectedSettings} settings were rejected";
    }

    private static IDoozer ClientOf(IHost host) => host.Services.GetRequiredService<IDoozer>();

    private async Task<string> AddTokenAsync(string name, params string[] rights) =>
        (await Cluster.RunCliAsync(["access", "add", name, "--for", name, .. rights])).Trim();

    private DoozerClient Connect() => DoozerClient.Connect(Cluster.Uri, new() { Identity = new() { Token = _token } });

    private async Task<IHost> StartInstanceAsync(int number)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var client = Connect();
        builder.Logging.AddSimpleConsole(console => console.SingleLine = true).SetMinimumLevel(LogLevel.Warning);
        builder.Configuration.AddDoozer(client, "/config/shop", source => source.Report = Run.Print);
        builder.Services.AddSingleton<IDoozer>(_ => client)
            .AddScheduledJob("shop/tick", "* * * * * *", (job, _) =>
                Task.FromResult(_jobRuns.AddOrUpdate(job.Due, 1, (_, runs) => runs + 1)))
            .AnnounceDoozerEndpoint("shop", new Uri($"http://127.0.0.1:{number}"))
            .AddServiceDiscoveryCore()
            .AddDoozerEndpoints();
        var host = builder.Build();
        Run.Own((IAsyncDisposable)host);
        await host.StartAsync(Run.Stop);
        Run.Defer(() => host.StopAsync());
        await Wait.UntilAsync(async () => (await ListEndpointsAsync(client)).Count == number, "the instance is registered");
        return host;
    }

    private async Task StartNeighborAsync()
    {
        var neighbor = Cluster.AddClient(plan => plan with { Loads = Loads.Neighbor, Seed = Run.Random.Next() });
        neighbor.Variables.Remove("DOOZER_SECRET");
        neighbor.Variables["DOOZER_TOKEN"] = await AddTokenAsync(
            $"{neighbor}", "--read", "/shared/**", "--read", "/load/**", "--write", $"/load/{neighbor}/**",
            "--write", $"/config/{neighbor}/**", "--quota", "3MiB", "--rate", "500");

        // Real neighbors have their own machines, so these must load the nodes with requests instead of taking their processors.
        neighbor.Wrapper = ["nice", "-n", "5"];
        neighbor.Printed += line => Run.Print($"  {line}");
        neighbor.Start();
    }

    private async Task StepAsync(string name, Func<Task> step)
    {
        var started = TimeProvider.System.GetTimestamp();
        var running = step();
        await Task.WhenAny(running, Task.Delay(HangLimit, Run.Stop));
        Require.That(running.IsCompleted, $"the application's {name} hangs");
        await running;
        var took = TimeProvider.System.GetElapsedTime(started);
        Run.Record(name, took);
        if (took > StepLimit)
        {
            Run.Report($"the application's {name} took {DrillRun.Format(took)}");
        }
    }

    private async Task ConnectAsync()
    {
        await using var client = Connect();
        await client.GetAsync("/config/shop/Round", default, Run.Stop);
    }

    private async Task HandOverAsync(IDoozer holder, IDoozer waiter)
    {
        Task<IDoozerLock> waiting;
        await using (var held = await holder.AcquireLockAsync("shop/shared", Run.Stop))
        {
            waiting = waiter.AcquireLockAsync("shop/shared", Run.Stop);

            // This write follows the waiter's entry in most rounds, so that the waiter needs a watch.
            await waiter.NopAsync(Run.Stop);
            Require.That(
                !held.Lost.IsCancellationRequested && !waiting.IsCompletedSuccessfully, "the application lost a contended lock");
        }

        await using var next = await waiting;
    }

    private async Task ChangeSettingAsync(string value)
    {
        try
        {
            await _admin.SetAsync("/config/shop/Round", value, Revision.Clobber, Run.Stop);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded
            || (exception.Code == DoozerErrorCode.OutcomeUnknown && _rejectedSettings > 0))
        {
            // A setting is data, for which a full store has no reserve. Rejecting a retry leaves the outcome unknown.
            _rejectedSettings++;
            return;
        }

        await UntilAsync(() => _instances.All(host => host.Services.GetRequiredService<IConfiguration>()["Round"] == value));
    }

    private async Task DiscoverAsync(IHost instance)
    {
        var found = await instance.Services.GetRequiredService<ServiceEndpointResolver>()
            .GetEndpointsAsync("http://shop", Run.Stop);
        Require.That(found.Endpoints.Count == 2, $"discovery returned {found.Endpoints.Count} of 2 instances");
    }

    private Task<TimeSpan> WaitForJobAsync()
    {
        var before = _jobRuns.Count;
        return UntilAsync(() => _jobRuns.Count > before);
    }

    private Task<TimeSpan> UntilAsync(Func<bool> holds) => Run.UntilAsync(holds, "the step is complete", HangLimit);

    private ValueTask<HashSet<Revision>> ListEndpointsAsync(DoozerClient client) =>
        client.WalkAsync($"{ServiceFiles.Root}/shop/**", default, Run.Stop).Select(file => file.Revision).ToHashSetAsync();
}
