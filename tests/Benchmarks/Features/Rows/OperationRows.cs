using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows of an operator's tasks: status, space, access tokens and backups.</summary>
internal static class OperationRows
{
    private const int Files = 3000;
    private const int Tokens = 10;

    public static Row[] All { get; } =
    [
        Row.Of("operations: write with an access token", Tcp, 200, ConnectWithTokenAsync, (t, doozer) =>
            t.EachAsync(i => doozer.SetAsync(t.PathOf(i), t.Values[i], Revision.Clobber))),
        Row.Of("operations: health check", Client, 200, StartHealthCheckAsync, (t, health) =>
            t.SampleAsync(async _ => Require((await health.CheckHealthAsync()).Status, HealthStatus.Healthy))),

        Row.Of("operations: status, members and self", Cli, 2500, LockRows.FillLocksAsync, async t =>
        {
            await t.Cli.PrintAsync(1, "status");
            await t.Cli.PrintAsync(1, "members");
            await t.Cli.RunAsync("self");
        }),
        Row.Of("operations: du", Cli, Files, t => t.FillAsync(t.DeepPathOf), t => t.Cli.PrintAsync(1, "du", t.Root)),
        Row.Of("operations: access add", Cli, Tokens, AddTokensAsync),
        Row.Of("operations: access usage", Cli, Tokens, AddTokensAsync, t => t.Cli.PrintAsync(t.Size, "access", "usage")),
        Row.Of("operations: backup", Cli, Files, t => t.FillAsync(), t => t.Cli.RunAsync("backup", t.Cli.NewPath())),
        Row.Of("operations: doozerd verify", Cli, Files, BackUpAsync, (t, backup) => t.Cli.RunOfflineAsync("verify", backup)),
        Row.Of("operations: doozerd dump", Cli, Files, BackUpAsync, (t, backup) => t.Cli.RunOfflineAsync("dump", backup)),
        Row.Of("operations: doozerd restore", Cli, Files, BackUpAsync, (t, backup) => t.Cli.RunOfflineAsync(
            "restore", backup, "-d", t.Cli.NewPath(), "-l", $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}", "--temporary",
            "--all-stopped")),

        Row.Of("operations: cluster and metrics", Http, Files, t => t.FillAsync(), async t =>
        {
            await t.Api.GetAsync("cluster");
            await t.Api.SendRawAsync(HttpMethod.Get, "/metrics");
        }),
        Row.Of("operations: space", Http, Files, t => t.FillAsync(), async t =>
            Require((await t.Api.GetAsync($"space?path={t.Root}")).GetProperty("files").GetInt32(), t.Size)),
        Row.Of("operations: tokens", Http, Tokens, AddTokensAsync, async t =>
            Require((await t.Api.GetAsync("tokens")).GetProperty("tokens").GetArrayLength() >= t.Size, true)),
    ];

    private static Task AddTokensAsync(Trial trial) => trial.InTurnAsync(i =>
        trial.Cli.RunAsync("access", "add", trial.Keys[i], "--write", $"{trial.PathOf(i)}/**", "--quota", "1MiB"));

    private static async Task<IDoozer> ConnectWithTokenAsync(Trial trial)
    {
        var token = await trial.Cli.ReadAsync("access", "add", trial.Name, "--write", $"{trial.Root}/**", "--quota", "100MiB");
        var doozer = DoozerClient.Connect(trial.Cluster, new() { SinglePort = true, Identity = new() { Token = token } });
        trial.Defer(doozer.DisposeAsync);
        await doozer.RevisionAsync();
        return doozer;
    }

    private static async Task<HealthCheckService> StartHealthCheckAsync(Trial trial)
    {
        await trial.FillAsync();
        var services = await trial.StartHostAsync(services => services.AddHealthChecks().AddDoozer());
        return services.GetRequiredService<HealthCheckService>();
    }

    private static async Task<string> BackUpAsync(Trial trial)
    {
        var backup = trial.Cli.NewPath();
        await trial.FillAsync();
        await trial.Cli.RunAsync("backup", backup);
        return backup;
    }
}
