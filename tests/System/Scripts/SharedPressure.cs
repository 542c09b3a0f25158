using System.Collections.Concurrent;
using System.CommandLine;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Runs two instances of a well-behaved application beside several <see cref="Neighbor"/> processes, on three nodes with the
/// recommended heap. With the default timeouts, the application must lose no lock, repeat no job, receive its settings, stay
/// discoverable, and always be able to connect.
/// </summary>
internal sealed class SharedPressure(ScriptRun run, SmallCluster cluster)
{
    private const int Neighbors = 3;
    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StepLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan HangLimit = TimeSpan.FromMinutes(2);
    private readonly ConcurrentDictionary<DateTimeOffset, int> _jobRuns = [];
    private readonly SortedDictionary<string, List<TimeSpan>> _steps = [];
    private readonly List<ChildProcess> _neighbors = [];
    private string _token = "";
    private int _rejectedSettings;

    public static Command CreateCommand(Option<int> minutes, Option<int?> seed, Option<string?> doozerd)
    {
        var command = new Command("neighbors", "An application on small nodes, while other access tokens flood them.")
        {
            minutes, seed, doozerd,
        };
        command.SetAction((parsed, stop) => ScriptRun.RunAsync(
            parsed.GetValue(seed),
            run => SmallCluster.RunAsync(
                run, ClusterPlan.OnLoopback(3), parsed.GetValue(doozerd),
                cluster => new SharedPressure(run, cluster).RunAsync(TimeSpan.FromMinutes(parsed.GetValue(minutes)))),
            stop));
        return command;
    }

    private static IDoozer ClientOf(IHost host) => host.Services.GetRequiredService<IDoozer>();

    private static void Require(bool condition, string failure)
    {
        if (!condition)
        {
            throw new ScriptFailure(failure);
        }
    }

    private async Task<string> RunAsync(TimeSpan duration)
    {
        await cluster.RunCliAsync("status", "--wait");
        await using var admin = cluster.ConnectOperator();
        await admin.CreateAsync(Neighbor.LargeFile, new byte[1 << 20]);
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => admin.CreateAsync($"{Neighbor.SmallFiles}/{i}", new byte[500])));
        await admin.CreateAsync("/config/shop/Round", "starting");
        _token = await cluster.RunCliAsync("access", "add", "shop", "--for", "shop", "--quota", "1MiB", "--rate", "200");
        using var first = await StartInstanceAsync(1);
        using var second = await StartInstanceAsync(2);
        await using var held = await ClientOf(first).AcquireLockAsync("shop/held", run.Stop);
        var announced = await ListEndpointsAsync(admin);
        try
        {
            for (var i = 0; i < Neighbors; i++)
            {
                await StartNeighborAsync($"neighbor{i}");
            }

            var started = TimeProvider.System.GetTimestamp();
            for (var round = 0; TimeProvider.System.GetElapsedTime(started) < duration; round++)
            {
                await StepAsync("connection", ConnectAsync);
                await StepAsync("lock handover", () => HandOverAsync(ClientOf(first), ClientOf(second)));
                await StepAsync("setting", () => ChangeSettingAsync(admin, $"{round:D8}", [first, second]));
                await StepAsync("discovery", () => DiscoverAsync(second));
                await StepAsync("next job run", WaitForJobAsync);
                cluster.RequireRunning();
                Require(!held.Lost.IsCancellationRequested, "the application lost its long-held lock");
                Require(_jobRuns.Values.All(runs => runs == 1), "the application repeated a job run");
                Require(!_neighbors.Exists(neighbor => neighbor.HasExited), "a neighbor exited");
                await Task.Delay(RoundPause, run.Stop);
            }
        }
        finally
        {
            _neighbors.ForEach(neighbor => neighbor.Dispose());
        }

        Require(announced.SetEquals(await ListEndpointsAsync(admin)), "an instance lost its registration");
        await Task.WhenAll(first.StopAsync(), second.StopAsync());
        var steps = _steps.Select(step => $"{step.Value.Count} x {step.Key}: {ScriptRun.Summary(step.Value)}");
        var summary = $"{_jobRuns.Count} job runs; {string.Join("; ", steps)}; {_rejectedSettings} settings were rejected";
        Require(_steps.Values.All(times => times.Max() <= StepLimit), $"a step took over {StepLimit.TotalSeconds} s: {summary}");
        return summary;
    }

    private DoozerClient Connect() => DoozerClient.Connect(cluster.Uri, new() { Identity = new() { Token = _token } });

    private async Task<IHost> StartInstanceAsync(int number)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var client = Connect();
        builder.Logging.AddSimpleConsole(console => console.SingleLine = true).SetMinimumLevel(LogLevel.Warning);
        builder.Configuration.AddDoozer(client, "/config/shop", source => source.Report = run.Print);
        builder.Services.AddSingleton<IDoozer>(_ => client)
            .AddScheduledJob("shop/tick", "* * * * * *", (job, _) =>
                Task.FromResult(_jobRuns.AddOrUpdate(job.Due, 1, (_, runs) => runs + 1)))
            .AnnounceDoozerEndpoint("shop", new Uri($"http://127.0.0.1:{number}"))
            .AddServiceDiscoveryCore()
            .AddDoozerEndpoints();
        var host = builder.Build();
        await host.StartAsync(run.Stop);
        await Wait.UntilAsync(async () => (await ListEndpointsAsync(client)).Count == number, "the instance is registered");
        return host;
    }

    private async Task StartNeighborAsync(string name)
    {
        var token = await cluster.RunCliAsync(
            "access", "add", name, "--for", name, "--read", "/shared/**", "--read", "/load/**", "--write", $"/load/{name}/**",
            "--write", $"/config/{name}/**", "--quota", "3MiB", "--rate", "500");

        // Real neighbors have their own machines, so these must load the nodes with requests instead of taking their processors.
        var start = Programs.StartInfo(
            "nice", ["-n", "5", "dotnet", typeof(Neighbor).Assembly.Location, "neighbor", cluster.Uri, name, $"{run.Random.Next()}"],
            Path.GetTempPath(), environment: new Dictionary<string, string> { ["DOOZER_TOKEN"] = token });
        _neighbors.Add(ChildProcess.Start(start, (_, line) => run.Print(line), line => run.Print(line)));
    }

    private async Task StepAsync(string name, Func<Task> step)
    {
        var started = TimeProvider.System.GetTimestamp();
        try
        {
            await step().WaitAsync(HangLimit, run.Stop);
        }
        catch (TimeoutException exception)
        {
            throw new TimeoutException($"the application's {name} took more than {ScriptRun.Since(started)}", exception);
        }

        _steps.TryAdd(name, []);
        _steps[name].Add(TimeProvider.System.GetElapsedTime(started));
    }

    private async Task ConnectAsync()
    {
        await using var client = Connect();
        await client.GetAsync("/config/shop/Round", default, run.Stop);
    }

    private async Task HandOverAsync(IDoozer holder, IDoozer waiter)
    {
        Task<IDoozerLock> waiting;
        await using (var held = await holder.AcquireLockAsync("shop/shared", run.Stop))
        {
            waiting = waiter.AcquireLockAsync("shop/shared", run.Stop);

            // This write follows the waiter's entry in most rounds, so that the waiter needs a watch.
            await waiter.NopAsync(run.Stop);
            Require(
                !held.Lost.IsCancellationRequested && !waiting.IsCompletedSuccessfully, "the application lost a contended lock");
        }

        await using var next = await waiting;
    }

    private async Task ChangeSettingAsync(DoozerClient admin, string value, IHost[] instances)
    {
        try
        {
            await admin.SetAsync("/config/shop/Round", value, Revision.Clobber, run.Stop);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded
            || (exception.Code == DoozerErrorCode.OutcomeUnknown && _rejectedSettings > 0))
        {
            // A setting is data, for which a full store has no reserve. Rejecting a retry leaves the outcome unknown.
            _rejectedSettings++;
            return;
        }

        await UntilAsync(() => instances.All(host => host.Services.GetRequiredService<IConfiguration>()["Round"] == value));
    }

    private async Task DiscoverAsync(IHost instance)
    {
        var found = await instance.Services.GetRequiredService<ServiceEndpointResolver>()
            .GetEndpointsAsync("http://shop", run.Stop);
        Require(found.Endpoints.Count == 2, $"discovery returned {found.Endpoints.Count} of 2 instances");
    }

    private Task<TimeSpan> WaitForJobAsync()
    {
        var before = _jobRuns.Count;
        return UntilAsync(() => _jobRuns.Count > before);
    }

    private Task<TimeSpan> UntilAsync(Func<bool> holds) =>
        Wait.UntilAsync(() => Task.FromResult(holds()), "the step is complete", HangLimit, run.Stop);

    private ValueTask<HashSet<Revision>> ListEndpointsAsync(DoozerClient client) =>
        client.WalkAsync($"{ServiceFiles.Root}/shop/**", default, run.Stop).Select(file => file.Revision).ToHashSetAsync();
}
