using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests the limits of access tokens, and the health of an application whose token prevents its work.</summary>
[Collection(PrivateTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class TokenHealthTests(PrivateNode shared)
{
    private const string Never = "0 0 29 2 *";
    private readonly string _name = $"app{Guid.NewGuid():N}";

    [Fact]
    public async Task Health_NamesAreDenied_IsDegradedAndListsTheAllowedNames()
    {
        using var host = await StartAsync(await AddTokenAsync(), "other");

        await UntilReportedAsync(
            host,
            HealthStatus.Degraded,
            $"job cannot run.*job names '{_name}', '{_name}/\\*'",
            $"leader of 'other': .*election names '{_name}'",
            $"'other' is not announced: .*service names '{_name}'");
        Assert.Equal(HealthStatus.Degraded, (await CheckAsync(host, "doozer-jobs")).Status);
    }

    [Fact]
    public async Task Health_QuotaIsExhausted_IsDegradedAndNamesTheRemedy()
    {
        using var host = await StartAsync(await AddTokenAsync("--quota", "0"), _name);

        var remedy = $"[^;]*quota of 0 bytes; nothing was changed; [^;]*'doozer access limit {_name} --quota SIZE'";
        await UntilReportedAsync(
            host, HealthStatus.Degraded, $"a job cannot run{remedy}", $"cannot become the leader{remedy}",
            $"not announced{remedy}");
    }

    [Fact]
    public async Task Health_PermissionsAreWithdrawnAndThenTheToken_ReportsEach()
    {
        using var host = await StartAsync(await AddTokenAsync(), _name);
        await UntilReportedAsync(host, HealthStatus.Healthy);

        await AsOperatorAsync("access", "change", _name, "--read", "/other/**");
        await UntilReportedAsync(
            host,
            HealthStatus.Degraded,
            $"/config/{_name} may be stale: permission denied",
            "services cannot be discovered: permission denied",
            "is not announced: permission denied");

        await AsOperatorAsync("access", "remove", _name);
        await UntilReportedAsync(host, HealthStatus.Unhealthy, "taken back");
        Assert.Equal(HealthStatus.Degraded, (await CheckAsync(host, "doozer-jobs")).Status);
    }

    [Fact]
    public async Task Access_LimitsAreChangedOneByOne_ShowsThemWithTheUsageUntilTheTokenIsRemoved()
    {
        var token = await AddTokenAsync("--quota", "10MiB");
        await AsOperatorAsync("access", "limit", _name, "--rate", "1");
        await using var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Token = token } });
        var path = $"/keys/{_name}/a";
        var transaction = client.Transaction();
        for (var change = 0; change < DoozerTransaction.MaxParts; change++)
        {
            transaction.Set(path, new byte[2048 - TokenLimits.SizeOf(path, 0)]);
        }

        await transaction.CommitAsync();

        var rejection = await Assert.ThrowsAsync<DoozerException>(() => client.CreateAsync(path + "2", ""));
        Assert.Matches($"'{_name}' .*rate of 1 ", rejection.Message);
        Assert.Matches($"\n{_name} +2KiB +10MiB +1\n", await AsOperatorAsync("access", "usage"));

        await AsOperatorAsync("access", "limit", _name, "--rate", "none");
        await client.DeleteAsync(path, Revision.Clobber);
        Assert.Matches($"\n{_name} +0B +10MiB +none\n", await AsOperatorAsync("access", "usage"));

        await AsOperatorAsync("access", "remove", _name);
        await AddTokenAsync();
        Assert.Matches($"\n{_name} +0B +none +none\n", await AsOperatorAsync("access", "usage"));
    }

    [Fact]
    public async Task Coordination_DataHasUsedUpTheRateAndTheQuota_LocksAndJobsWork()
    {
        var token = await AddTokenAsync("--rate", "1");
        await using var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Token = token } });
        await FullTransaction(client, valueBytes: 4000).CommitAsync();
        await AsOperatorAsync("access", "limit", _name, "--quota", "10KiB");

        await (await client.AcquireLockAsync(_name)).DisposeAsync();

        Assert.Empty(await client.WalkAsync($"/lock/{_name}/**").ToListAsync());
        await AsOperatorAsync("access", "limit", _name, "--rate", "none");
        var lease = await client.TakeLeaseAsync(TestTimes.Hang);
        await client.Transaction().Set(JobFiles.ClaimOf(_name), "", lease.Id).CommitAsync();
        await Assert.ThrowsAsync<DoozerException>(() => client.CreateAsync(JobFiles.StateOf(_name), new byte[20_000]));
        await client.Transaction().Set(JobFiles.StateOf(_name), new byte[20_000]).Delete(JobFiles.ClaimOf(_name)).CommitAsync();
        await client.DeleteAsync(JobFiles.StateOf(_name), Revision.Clobber);
        await Assert.ThrowsAsync<DoozerException>(() => client.CreateAsync($"/keys/{_name}/more", ""));
    }

    [Fact]
    public async Task Rate_DelayIsTooLongForTheNode_TheClientAndTheCliWait()
    {
        var token = await AddTokenAsync("--rate", "30");
        await using var client = DoozerClient.Connect(
            shared.Node.Uri, new() { Identity = new() { Token = token }, RequestTimeout = TestTimes.Hang });
        await FullTransaction(client, valueBytes: 1).CommitAsync();

        var put = Programs.RunAsync(
            Programs.Doozer, ["put", $"/keys/{_name}/cli", "1"], uri: shared.Node.Uri,
            environment: new Dictionary<string, string> { ["DOOZER_TOKEN"] = token });
        await client.CreateAsync($"/keys/{_name}/client", "1");

        Assert.Equal(0, (await put).ExitCode);
    }

    private TransactionBuilder FullTransaction(IDoozer client, int valueBytes) => Enumerable.Range(0, DoozerTransaction.MaxParts)
        .Aggregate(client.Transaction(), (transaction, i) => transaction.Set($"/keys/{_name}/{i}", new byte[valueBytes]));

    private static async Task<HealthReportEntry> CheckAsync(IHost host, string name) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(each => each.Name == name)).Entries[name];

    private static async Task UntilReportedAsync(IHost host, HealthStatus status, params string[] patterns)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        HealthReportEntry entry = default;
        await Wait.UntilAsync(
            async () =>
            {
                entry = await CheckAsync(host, "doozer");
                return timeout.IsCancellationRequested || (entry.Status == status && patterns.All(IsReported));
            },
            "the health check has a result",
            TestTimes.Hang * 2);
        Assert.All(patterns, pattern => Assert.Matches(pattern, entry.Description));
        Assert.Equal(status, entry.Status);

        bool IsReported(string pattern) => System.Text.RegularExpressions.Regex.IsMatch(entry.Description ?? "", pattern);
    }

    private async Task<IHost> StartAsync(string token, string workName)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Token = token } });
        builder.Configuration.AddDoozer(client, $"/config/{_name}", source => source.Report = _ => { });
        builder.Services.AddSingleton<IDoozer>(_ => client)
            .AddScheduledJob(workName, Never, (_, _) => Task.CompletedTask)
            .AddLeaderElectedService<IdleService>(workName)
            .AnnounceDoozerEndpoint(workName, new Uri("http://10.0.0.7"))
            .AddDoozerEndpoints()
            .AddHealthChecks().AddDoozer(timeout: TestTimes.Hang).AddDoozerJobs();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private async Task<string> AddTokenAsync(params string[] limits) =>
        (await AsOperatorAsync(["access", "add", _name, "--for", _name, .. limits])).Trim();

    private async Task<string> AsOperatorAsync(params string[] arguments)
    {
        var environment = new Dictionary<string, string> { ["DOOZER_SECRET_FILE"] = shared.SecretFile };
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: shared.Node.Uri, environment: environment);
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }

    private sealed class IdleService : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
