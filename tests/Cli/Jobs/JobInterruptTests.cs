using Doozer.Cli.Tests.Support;

namespace Doozer.Cli.Tests.Jobs;

/// <summary>Tests interrupts that arrive while a write of a job's files is unanswered, or just after its command.</summary>
public sealed class JobInterruptTests : GatewayTest
{
    private const string Name = "report";
    private const string StateFile = $"/job/{Name}/state";
    private const string ClaimFile = $"/job/{Name}/claim";
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _interrupted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CommandRun _job = new();

    [Fact]
    public async Task Job_InterruptedWhileClaimingARun_Exits()
    {
        using var interrupt = new CancellationTokenSource();
        Task<CommandResult> job = await StartJobAsync(interrupt.Token);
        InterruptAtWrite(ClaimFile, interrupt);

        await RunAsync("jobs", "run", Name);
        await _interrupted.Task.WaitAsync(TestTimes.Hang);

        // The command waits this long for the outcome of its claim.
        _job.Time.Advance(TimeSpan.FromSeconds(2));
        CommandResult result = await job;
        _finished.SetResult();

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
    }

    [UnixFact("SIGTERM")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Job_StopSignalEndsItsCommandBeforeTheInterrupt_ExitsWithItsCodeAndRecordsNoFailure()
    {
        using var interrupt = new CancellationTokenSource();
        Task<CommandResult> job = await StartJobAsync(interrupt.Token, "kill -TERM $$");
        await RunAsync("jobs", "run", Name);

        // The command has exited when doozer begins to wait this long for its own signal.
        await _job.Time.WaitForTimerAsync(TimeSpan.FromMilliseconds(200));
        await interrupt.CancelAsync();

        Assert.Equal(143, (await job).ExitCode);
        Assert.DoesNotContain("exit code", (await RunAsync("get", StateFile)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task JobsPause_InterruptedAfterSending_ReportsAnUnknownOutcome()
    {
        using var stop = new CancellationTokenSource();
        Task<CommandResult> job = await StartJobAsync(stop.Token);
        await stop.CancelAsync();
        await job;
        using var interrupt = new CancellationTokenSource();
        InterruptAtWrite(StateFile, interrupt);

        CommandResult result = await new CommandRun().RunAsync(["-a", Uri, "jobs", "pause", Name], [], interrupt.Token);
        _finished.SetResult();

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith("Error: outcome unknown: interrupted", result.Error, StringComparison.Ordinal);
    }

    /// <summary>Starts a job that is never due during the test, and waits until it has stored its state.</summary>
    private async Task<Task<CommandResult>> StartJobAsync(CancellationToken interrupted, string script = "true")
    {
        Store.WallMs = new DateTimeOffset(2026, 6, 1, 12, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        string[] arguments = ["-a", Uri, "job", Name, "0 0 1 1 *", "--", "sh", "-c", script];
        Task<CommandResult> job = _job.RunAsync(arguments, [], interrupted);
        Assert.Equal(0, (await RunAsync("-r", "1", "wait", StateFile)).ExitCode);
        return job;
    }

    private void InterruptAtWrite(string path, CancellationTokenSource interrupt) => Store.OnWrite = async request =>
    {
        if (request.Transaction.Then.Any(write => write.Path == path))
        {
            await interrupt.CancelAsync();
            _interrupted.TrySetResult();
            await _finished.Task;
        }

        return null;
    };
}
