using System.Text.Json.Nodes;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Gateway.Tests.Support;

namespace Doozer.Cli.Tests.Jobs;

/// <summary>
/// Tests <c>doozer job</c> and <c>doozer jobs</c> against a real gateway. Every run is triggered manually, not by the schedule.
/// </summary>
public sealed class JobCommandTests : IAsyncLifetime
{
    private const string Never = "0 0 1 1 *";
    private const string Turn = """{"first":"2026-01-01T00:00:00Z","due":"2026-01-01T00:00:00Z","count":1,"attempt":1}""";
    private static readonly string Program = Programs.Doozer;
    private readonly CancellationTokenSource _stop = new();
    private GatewayHost _host = null!;

    private string Uri => $"doozer:?ca={_host.Address}";

    public async Task InitializeAsync()
    {
        Skip.If(OperatingSystem.IsWindows(), "the commands need a POSIX shell");
        _host = await GatewayHost.StartAsync();
        _host.Store.WallMs = new DateTimeOffset(2026, 6, 1, 12, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
    }

    public async Task DisposeAsync()
    {
        _stop.Dispose();
        await _host.DisposeAsync();
    }

    [SkippableTheory]
    [InlineData("test $DOOZER_JOB_COUNT$DOOZER_JOB_ATTEMPT = 01 && exec $0 -a $1 get $DOOZER_LOCK_FILE >/dev/null", "well, after")]
    [InlineData("exit 7", "failed: exit code 7")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Job_TriggeredManually_RunsTheCommandAndReportsTheOutcome(string script, string ended)
    {
        Task<CommandResult> job = Start("sh", "-c", script, Program, Uri);
        await WaitAsync("waits");

        Assert.Equal(0, (await RunAsync("jobs", "run", "a report")).ExitCode);

        string line = await WaitAsync(ended);
        Assert.StartsWith("a report  0 0 1 1 * UTC", line, StringComparison.Ordinal);
        Assert.Contains("waits", line, StringComparison.Ordinal);
        await _stop.CancelAsync();
        Assert.Equal((0, ""), ((await job).ExitCode, (await job).Error));
        Assert.Equal(0, _host.Store.Current.Stat("/ctl/lease").Length);
    }

    [SkippableFact]
    public async Task Jobs_ARetryIsWaiting_ResumeWritesNothingAndRunWarns()
    {
        long revision = _host.Store.Set("/job/x/state", $$"""
            {"plan":{"cron":"{{Never}}","zone":"UTC"},"last":{"turn":{{Turn}},"owner":"a","error":"no"},
            "retry":{"turn":{{Turn}},"at":"2026-06-01T13:00:00Z","number":1} }
            """);

        Assert.Equal(0, (await RunAsync("jobs", "resume", "x")).ExitCode);

        Assert.Equal(revision, _host.Store.Current.Stat("/job/x/state").Revision.Value);
        Assert.Contains("replaces the retry", (await RunAsync("jobs", "run", "x")).Error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Show_ThePauseHoldsARetry_ListsItUntilItIsCanceled()
    {
        _host.Store.Set("/job/x/state", $$"""
            {"plan":{"cron":"{{Never}}","zone":"UTC"},"last":{"turn":{{Turn}},"owner":"a","error":"no"},"isPaused":true,
            "retry":{"turn":{{Turn}},"at":"2026-06-01T13:00:00Z","number":1} }
            """);

        Assert.Matches("Retry at: 2026-06-01.*once the job is resumed", (await RunAsync("jobs", "show", "x")).Output);

        Assert.Equal(0, (await RunAsync("jobs", "cancel", "x")).ExitCode);
        Assert.DoesNotContain("Retry at:", (await RunAsync("jobs", "show", "x")).Output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Run_PausedJobHasAnInterruptedScheduledRun_SupersedesIt()
    {
        _host.Store.Set("/job/x/state", $$"""{"plan":{"cron":"{{Never}}","zone":"UTC"},"turn":{{Turn}},"isPaused":true}""");

        Assert.Equal(0, (await RunAsync("jobs", "run", "x")).ExitCode);

        Assert.Contains("\"pending\"", (await RunAsync("jobs", "--json")).Output, StringComparison.Ordinal);
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Job_InterruptedWhileItsCommandRuns_LeavesTheRunToOthers()
    {
        string[] arguments = ["-a", Uri, "job", "a report", Never, "--", "sh", "-c", "echo up; exec sleep 600"];
        using var job = Programs.Start(Program, arguments, Path.GetTempPath());
        await WaitAsync("waits");
        await RunAsync("jobs", "run", "a report");
        await WaitAsync("runs: ");
        Assert.Equal("up", await job.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang));
        Assert.Contains("is already running: ", (await RunAsync("jobs", "run", "a report")).Error, StringComparison.Ordinal);
        Assert.Contains("is already running: ", (await RunAsync("jobs", "forget", "a report")).Error, StringComparison.Ordinal);

        job.Signal(15);

        await job.WaitForExitAsync().WaitAsync(TestTimes.Hang);
        Assert.Equal(143, job.ExitCode);
        await WaitAsync("begins");
        Assert.Equal(0, _host.Store.Current.Stat("/ctl/lease").Length);
        await RunAsync("jobs", "pause", "a report");
        await WaitAsync("paused");
        Assert.Equal(0, (await RunAsync("jobs", "forget", "a report")).ExitCode);
        Assert.Equal((3, "Error: there is no job a report; 'doozer jobs' lists them\n"), ((await RunAsync("jobs", "resume", "a report")).ExitCode, (await RunAsync("jobs", "resume", "a report")).Error));
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Job_FailsAndItsRetryIsCanceled_TerminatesTheCommandAndShowsBothAttempts()
    {
        const string Script = "test $DOOZER_JOB_ATTEMPT = 2 || exit 7; echo up; exec sleep 600";
        string[] arguments = ["-a", Uri, "job", "x", Never, "--retries", "5", "--retry-delay", "1ms", "--", "sh", "-c", Script];
        using var job = Programs.Start(Program, arguments, Path.GetTempPath());
        try
        {
            await WaitAsync("waits");
            await RunAsync("jobs", "run", "x");
            Assert.Equal("up", await job.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang));

            await RunAsync("jobs", "cancel", "x");

            await WaitAsync("failed: canceled by ");
            Assert.Matches(@"Z  canceled .*\n.*Z  failed .* exit code 7\n$", (await RunAsync("jobs", "show", "x")).Output);
            Assert.Equal(1, (await RunAsync("jobs", "cancel", "x")).ExitCode);
        }
        finally
        {
            job.Kill();
        }
    }

    [SkippableFact]
    public async Task Jobs_RunHangsBeyondItsTimeLimit_WarnsAndKeepsTheClaimUntilForced()
    {
        const string Time = "1999-01-01T02:00:00+00:00";
        const string Turn = $$"""{"first":"{{Time}}","due":"{{Time}}","count":1,"attempt":1}""";
        await RunAsync("put", "/job/x/claim", "1999-01-01T02:00:00Z db2");
        await RunAsync("put", "/job/x/state", $$"""
            {"plan":{"cron":"0 2 * * *","zone":"UTC"},
            "started":{"turn":{{Turn}},"began":"{{Time}}","owner":"db2","timeLimit":"00:05:00"},"turn":{{Turn}} }
            """);
        Assert.Contains("after its time limit of 00:05:00, in db2", (await RunAsync("jobs")).Error, StringComparison.Ordinal);
        Assert.Equal(("timedOut", "db2"), await ReadAsync());

        Assert.Contains("add --force", (await RunAsync("jobs", "cancel", "x")).Error, StringComparison.Ordinal);
        Assert.Equal(("canceling", "db2"), await ReadAsync());

        Assert.Equal("", (await RunAsync("jobs", "cancel", "x", "--force")).Error);
        Assert.Equal(("canceled", null), await ReadAsync());
        Assert.Contains("did not confirm", (await RunAsync("jobs", "show", "x")).Output, StringComparison.Ordinal);

        async Task<(string?, string?)> ReadAsync()
        {
            JsonNode job = JsonNode.Parse((await RunAsync("jobs", "--json")).Output)!["jobs"]![0]!;
            return ((string?)job["status"], (string?)job["running"]?["owner"]);
        }
    }

    [SkippableFact]
    public async Task Job_ConfirmedWeekdayAndWindowsZone_StoresThePlainExpressionAndTheIanaName()
    {
        Task<CommandResult> job = new CommandRun().RunAsync(
            ["-a", Uri, "job", "x", "0 9 13 * +FRI", "--zone", "W. Europe Standard Time", "--", "true"], [], _stop.Token);
        await WaitAsync("0 9 13 * FRI Europe/Berlin");
        await _stop.CancelAsync();

        Assert.Equal((0, ""), ((await job).ExitCode, (await job).Error));
    }

    [SkippableFact]
    public async Task WaitForChange_NothingChanges_ChecksThatTheNodeHasAQuorum()
    {
        var time = new VirtualTime();
        var console = new CliConsole(Stream.Null, Stream.Null, Stream.Null) { Time = time };
        using var session = new Calls.Session(Orleans.Doozer.Protocol.Wire.DoozerUri.Parse(Uri), console);
        await using var client = await Cli.Locks.LockClient.OpenAsync(session, console, new(), "jobs", _stop.Token);
        Task waiting = client.WaitForChangeAsync("/job/x/*", _host.Store.Current.Revision.Next, _stop.Token);
        await _host.Store.Watching.UntilAsync(1);
        var read = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _host.Store.OnRead = (_, _) => Task.FromResult(read.TrySetResult());

        time.Advance(Calls.QuorumCheck.Interval);

        await read.Task.WaitAsync(TestTimes.Hang);
        _host.Store.Set("/job/x/state", "changed");
        await waiting.WaitAsync(TestTimes.Hang);
    }

    [SkippableFact]
    public async Task Job_QuartzExpression_IsRefused()
    {
        CommandResult result = await RunAsync("job", "x", "0 0 9 ? * 2-6", "--", "true");

        Assert.Equal(2, result.ExitCode);
        Assert.Contains("'MON-FRI' for Quartz's meaning", result.Error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Jobs_NoProcessHasTheJob_WarnsOnStandardError()
    {
        Task<CommandResult> job = Start("true");
        await WaitAsync("waits");
        await _stop.CancelAsync();
        await job;
        CommandResult early = await RunAsync("jobs");
        var later = new CommandRun();
        later.Time.Advance(new DateTimeOffset(2027, 1, 1, 0, 2, 0, TimeSpan.Zero) - later.Time.GetUtcNow());

        CommandResult late = await later.RunAsync(["-a", Uri, "jobs"], []);
        CommandResult run = await RunAsync("jobs", "run", "a report");

        Assert.Equal(("", early.Output, 0, 0), (early.Error, late.Output, late.ExitCode, run.ExitCode));
        Assert.Contains("a report is late: it has been due since 2027-01-01T00:00:00Z", late.Error, StringComparison.Ordinal);
        Assert.Contains("no process has started the job a report", run.Error, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("the hour '25' is invalid: Value must be", "job", "x", "0 25 * * *", "--", "true")]
    [InlineData("unknown time zone 'Nowhere'", "job", "x", Never, "--zone", "Nowhere", "--", "true")]
    [InlineData("wrong number of arguments", "job", "x", "--", "true")]
    [InlineData("wrong arguments", "jobs", "stop", "x")]
    [InlineData("--force to 'cancel'", "jobs", "run", "x", "--force")]
    [InlineData("at most 1h", "job", "x", Never, "--retry-delay", "2h", "--", "true")]
    public async Task Job_UsageError_IsReported(string expected, params string[] arguments)
    {
        CommandResult result = await CommandRun.OfAsync(arguments);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }

    private Task<CommandResult> Start(params string[] command) => new CommandRun().RunAsync(["-a", Uri, "job", "a report", Never, "--", .. command], [], _stop.Token);

    private Task<CommandResult> RunAsync(params string[] arguments) => CommandRun.OfAsync(["-a", Uri, .. arguments]);

    /// <summary>Waits until the job's line contains <paramref name="text"/>, and returns the line.</summary>
    private async Task<string> WaitAsync(string text)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        while (true)
        {
            var seen = _host.Store.Current.Revision;
            if ((await RunAsync("jobs")).Output.Split('\n').FirstOrDefault(line => line.Contains(text, StringComparison.Ordinal)) is { } found)
            {
                return found;
            }

            await _host.Store.ReadAsync(Orleans.Doozer.DoozerRead.At(seen.Next), timeout.Token);
        }
    }
}
