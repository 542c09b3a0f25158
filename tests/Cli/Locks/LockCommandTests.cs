using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Tests.Locks;

/// <summary>
/// Tests <c>doozer lock</c> against a real gateway. Steps that must happen while the lock is held are performed by the child
/// command.
/// </summary>
public sealed class LockCommandTests : IAsyncLifetime
{
    private static readonly string Program = Programs.Doozer;
    private const string NotTaken = "; the lock was not acquired, and any queue entry expires with its lease within 20 s\n";
    private GatewayHost _host = null!;

    private string Uri => $"doozer:?ca={_host.Address}";

    public async Task InitializeAsync()
    {
        Skip.If(OperatingSystem.IsWindows(), "the commands need a POSIX shell");
        _host = await GatewayHost.StartAsync();
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [SkippableTheory]
    [InlineData("exit 7", 7)]
    [InlineData("kill -9 $$", 137)]
    [InlineData("test $DOOZER_LOCK_TOKEN -eq 8 && exec $0 -a $1 get $DOOZER_LOCK_FILE >/dev/null", 0)]
    [InlineData("$0 -a $1 lock -t 0 job -- true 2>/dev/null", 124)]
    [InlineData("$0 -a $1 lock -t 0 other -- true", 0)]
    [InlineData("$0 -a $1 del $DOOZER_LOCK_FILE -1 && sleep 600", 123)]
    [InlineData("$0 -a $1 lease end $($0 -a $1 lease | sed -n 's/ .*//;2p') && sleep 600 & wait", 123)]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Lock_Free_RunsTheCommandAndReleases(string script, int exitCode)
    {
        CommandResult result = await LockAsync("-t", "0", "job", "--", "sh", "-c", script, Program, Uri);

        Assert.Equal((exitCode, exitCode == 123 ? "Error: the lock job was lost, so the command was terminated\n" : ""), (result.ExitCode, result.Error));
        Assert.Equal(0, _host.Store.Current.Stat("/lock").Length);
    }

    [SkippableTheory]
    [InlineData("no-such-program", 127)]
    [InlineData("/dev/null", 126)]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Lock_CommandCannotRun_UsesTheShellExitCode(string command, int exitCode) =>
        Assert.Equal(exitCode, (await LockAsync("job", "--", command)).ExitCode);

    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Lock_DoozerIsKilled_TerminatesTheCommand()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "only Linux has a parent-death signal");
        string[] arguments = ["-a", Uri, "lock", "job", "--", "sh", "-c", "echo up; exec sleep 600"];
        using var doozer = System.Diagnostics.Process.Start(new System.Diagnostics.ProcessStartInfo(Program, arguments) { RedirectStandardOutput = true })!;
        Assert.Equal("up", await doozer.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang));

        doozer.Kill();

        // The command keeps the pipe's write end open until it exits.
        Assert.Equal("", await doozer.StandardOutput.ReadToEndAsync().WaitAsync(TestTimes.Hang));
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Lock_DoozerReceivesSignals_ForwardsThemAndKeepsTheLock()
    {
        // USR1, USR2, ALRM, CONT, WINCH and a real-time signal. No shell can catch HUP under nohup, or QUIT in the background.
        int[] signals = OperatingSystem.IsLinux() ? [10, 12, 14, 18, 28, 40] : [30, 31, 14, 19, 28];
        string script = string.Concat(signals.Select(signal => $"trap 'echo {signal}' {signal}; ")) + $"kill -{signals[0]} $PPID; while :; do sleep 600 & wait; done";
        using var doozer = System.Diagnostics.Process.Start(
            new System.Diagnostics.ProcessStartInfo(Program, ["-a", Uri, "lock", "job", "--", "sh", "-c", script]) { RedirectStandardOutput = true })!;

        // The first signal arrives while doozer is still starting the command.
        Assert.Equal($"{signals[0]}", await ReadLineAsync());

        foreach (int signal in signals)
        {
            doozer.Signal(signal);
            Assert.Equal($"{signal}", await ReadLineAsync());
        }

        Assert.Equal(1, _host.Store.Current.Stat("/lock/job").Length);
        doozer.Kill(entireProcessTree: true);

        Task<string?> ReadLineAsync() => doozer.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang);
    }

    [SkippableTheory]
    [InlineData("access remove team", "the access token is not known here")]
    [InlineData("access change team --read /lock/** --write /other/**", "permission denied")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Lock_PermissionsRevoked_TerminatesTheCommandImmediately(string change, string reason)
    {
        string secret = ClusterSecret.Create();
        ClusterIdentity cluster = ClusterIdentity.FromSecret(secret);
        await using GatewayHost host = await GatewayHost.StartAsync(listen: options => options.UseTls(cluster));
        AccessToken token = AccessToken.Create("team", cluster);
        host.Store.Set(AccessEntry.PathOf("team"), new AccessEntry(token.Key, [], ["/lock/job/**"], false).ToString());
        var run = new CommandRun { Environment = { ["DOOZER_TOKEN"] = token.ToString() } };

        CommandResult result = await run.RunAsync(
            ["-a", $"doozer:?ca={host.Address}", "lock", "--lease", "24h", "job", "--", "sh", "-f", "-c", $"DOOZER_SECRET=$1 $0 -a 'doozer:?ca={host.Address}' {change} && exec sleep 600", Program, secret],
            []);

        Assert.Equal(123, result.ExitCode);
        Assert.StartsWith("Error: the lock job was lost, so the command was terminated: ", result.Error, StringComparison.Ordinal);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Lock_Contended_WaitsForItsPredecessorAndThenForTheHolder()
    {
        string[] others = [File(1), File(2), "/lock/job/shared/0000000000000003"];
        Array.ForEach(others, path => _host.Store.Set(path, "somebody"));
        Task<CommandResult> waiting = LockAsync("job", "--", "true");

        // The waiter watches its immediate predecessor.
        await _host.Store.Watching.UntilAsync(1);
        _host.Store.Delete(others[1]);
        _host.Store.Delete(others[2]);
        Assert.False(waiting.IsCompleted);
        _host.Store.Delete(others[0]);

        Assert.Equal(0, (await waiting).ExitCode);
    }

    [SkippableFact]
    public async Task Lock_Interrupted_LeavesNothingBehind()
    {
        _host.Store.Set(File(1), "somebody");
        using var stop = new CancellationTokenSource();
        Task<CommandResult> waiting = new CommandRun().RunAsync(["-a", Uri, "lock", "job", "--", "true"], [], stop.Token);
        await _host.Store.Watching.UntilAsync(1);
        await stop.CancelAsync();

        Assert.Equal((125, "Error: interrupted while waiting for the lock job\n"), ((await waiting).ExitCode, (await waiting).Error));
        Assert.Equal(1, _host.Store.Current.Stat("/lock/job").Length);
        Assert.Equal(0, _host.Store.Current.Stat("/ctl/lease").Length);
    }

    [SkippableTheory]
    [InlineData("wrong number of arguments", "lock", "job", "true")]
    [InlineData("wrong number of arguments", "lock", "job", "--")]
    [InlineData("--lease must be from 1s to 24h", "lock", "--lease", "10ms", "job", "--", "true")]
    [InlineData("unknown option: -x", "lock", "job", "-x", "--", "true")]
    public async Task Lock_UsageError_IsReported(string expected, params string[] arguments)
    {
        CommandResult result = await CommandRun.OfAsync(arguments);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Lock_OldNode_ReportsThatLocksAreUnsupported()
    {
        await using var old = ScriptedPeer.Answering(_ => new Orleans.Doozer.Protocol.Response());

        CommandResult result = await CommandRun.OfAsync("-a", old.Uri, "lock", "job", "--", "true");

        Assert.Equal((125, "Error: the node is too old for locks; update doozerd\n"), (result.ExitCode, result.Error));
    }

    [SkippableTheory]
    [InlineData("lock")]
    [InlineData("elect")]
    public async Task Lock_NoNodeResponds_ExitsWithinTheTimeout(string verb)
    {
        var asked = new TaskCompletionSource();
        await using var peer = new ScriptedPeer(async connection =>
        {
            await connection.ReceiveAsync();
            asked.TrySetResult();
            await connection.WaitForClientToLeaveAsync();
        })
        { IsOld = false, AnswersKeepAlives = false };
        var run = new CommandRun();

        Task<CommandResult> command = run.RunAsync(["-a", peer.Uri, verb, "-t", "1s", "job", "--", "true"], []);
        await asked.Task.WaitAsync(TestTimes.Hang);
        run.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal((125, $"Error: no response within the timeout (-t){NotTaken}"), ((await command).ExitCode, (await command).Error));
    }

    [SkippableFact]
    public async Task Lock_OutcomeIsUnknown_ExplainsTheEffectOnTheLock()
    {
        await using var peer = new ScriptedPeer(async connection =>
        {
            // Closes the connection when the transaction arrives.
            for (Request request = await connection.ReceiveAsync(); request.Verb == DoozerVerb.Status; request = await connection.ReceiveAsync())
            {
                await connection.AnswerAsync(request, new Response { Value = new StatusReport { Joined = true }.ToByteString() });
            }
        })
        { IsOld = false };

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "lock", "job", "--", "true");

        Assert.Equal(125, result.ExitCode);
        Assert.Contains("Error: connection lost: no answer for 30 s", result.Error, StringComparison.Ordinal);
        Assert.EndsWith(NotTaken, result.Error, StringComparison.Ordinal);
    }

    private static string File(int number) => $"/lock/job/{number:d16}";

    private Task<CommandResult> LockAsync(params string[] arguments) => CommandRun.OfAsync(["-a", Uri, "lock", .. arguments]);
}
