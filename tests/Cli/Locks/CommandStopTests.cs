using System.Diagnostics;
using Doozer.Cli.Locks;
using Doozer.Cli.Tests.Support;

namespace Doozer.Cli.Tests.Locks;

/// <summary>Tests how a real doozer process stops a script whose work runs in a grandchild.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CommandStopTests : GatewayTest
{
    // After SIGTERM, the worker cleans up until the test sends a line. Descriptors 3 and 4 lead to the test.
    private const string Worker =
        "trap 'echo stopping >&4; read line <&3; echo cleaned >&4; exit' TERM; (echo up >&4; exec sleep 600) & wait";

    [SkippableTheory]
    [InlineData("lock", "sh -c \"$0\" | cat; echo done", 143)]
    [InlineData("elect", "trap 'exit 7' TERM; (env -i sh -c \"$0\" &); sleep 600 & wait", 7)]
    public async Task Command_StoppedBySigterm_KeepsTheLockUntilItsDescendantsExit(string verb, string script, int exitCode)
    {
        using ChildProcess doozer = await StartAsync(verb, script);

        doozer.Signal("TERM");

        await ExpectAsync(doozer, "stopping");
        Assert.Equal(1, Store.Current.Stat("/lock").Length);
        Assert.Equal(exitCode, await FinishCleanupAsync(doozer));
        Assert.Equal(0, Store.Current.Stat("/lock").Length);
    }

    /// <summary>As with Ctrl-C, the shell is gone before doozer can list its children.</summary>
    [SkippableFact]
    public async Task Command_SignaledDirectly_HasItsOrphansStopped()
    {
        using ChildProcess doozer = await StartAsync("lock", "sh -c \"$0\" & read line; kill -9 $$");

        await doozer.Process.StandardInput.WriteLineAsync();

        await ExpectAsync(doozer, "stopping");
        Assert.Equal(137, await FinishCleanupAsync(doozer));
    }

    [SkippableTheory]
    [InlineData("lock", "KILL", 137)]
    [InlineData("elect", "USR1", 138)]
    public async Task Command_ReportsAKilledProgram_KeepsTheLockUntilItsDescendantsExit(string verb, string signal, int exitCode)
    {
        using ChildProcess doozer =
            await StartAsync(verb, $"sh -c 'sh -c \"$0\" & read line; kill -{signal} $$' \"$0\"; exit $?");

        await doozer.Process.StandardInput.WriteLineAsync();

        await ExpectAsync(doozer, "stopping");
        Assert.Equal(1, Store.Current.Stat("/lock").Length);
        Assert.Equal(exitCode, await FinishCleanupAsync(doozer));
        Assert.Equal(0, Store.Current.Stat("/lock").Length);
    }

    [SkippableFact]
    public async Task Lock_LostWhileDescendantsAreAwaited_KillsThemAfterTheGracePeriod()
    {
        using ChildProcess doozer = await StartAsync("lock", "sh -c \"$0\"; echo done");
        doozer.Signal("TERM");
        await ExpectAsync(doozer, "stopping");
        var clock = Stopwatch.StartNew();

        Store.Delete(Store.Current.Walk(Orleans.Doozer.Glob.Parse("/lock/**")).Single().Path);

        await ExpectAsync(doozer, null);
        Assert.Equal(123, await WaitForExitAsync(doozer));
        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(1.9), "the descendants had no grace period");
    }

    [SkippableFact]
    public async Task Command_ExitsSoonAfterSighup_HasItsDescendantsStopped()
    {
        using ChildProcess doozer = await StartAsync("lock", "trap 'exit 0' HUP; sh -c \"$0\" & wait");

        doozer.Signal("HUP");

        await ExpectAsync(doozer, "stopping");
        Assert.Equal(0, await FinishCleanupAsync(doozer));
    }

    [SkippableTheory]
    [InlineData(1, true)]
    [InlineData(6, false)]
    public void Sighup_BeforeTheExit_CountsOnlyWhileRecent(int seconds, bool counts)
    {
        Skip.If(OperatingSystem.IsWindows(), "Windows lists no descendants");
        using var survivor = new ChildProcess(new("cat") { RedirectStandardInput = true });
        var exited = new TaskCompletionSource();
        var time = new ManualClock();
        var work = new CommandProcesses(survivor.Process, exited.Task, orphans: null, ProcessTree.Identify, time);
        work.RecordHangUp();

        time.Seconds = seconds;
        exited.SetResult();

        Assert.Equal(counts, work.HasRecentHangUp());
        Assert.Contains(survivor.Id, work.Refresh());
    }

    [SkippableFact]
    public void Processes_AnotherProcessReceivesARememberedPid_ExcludeIt()
    {
        Skip.If(OperatingSystem.IsWindows(), "Windows lists no descendants");
        using var bystander = new ChildProcess(new("cat") { RedirectStandardInput = true });
        var exited = new TaskCompletionSource();
        Func<int, ProcessIdentity?> identify = process => new ProcessIdentity(process, StartTime: 0);
        var work = new CommandProcesses(bystander.Process, exited.Task, orphans: null, id => identify(id), TimeProvider.System);
        Assert.Contains(bystander.Id, work.Refresh());

        exited.SetResult();
        identify = ProcessTree.Identify;

        Assert.Empty(work.Refresh());
    }

    [SkippableTheory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(128)]
    [InlineData(255)]
    public async Task Command_ExitsWithoutASignal_LeavesItsDaemonRunning(int exitCode)
    {
        using ChildProcess doozer = await StartAsync("lock", $"(read line <&3; echo cleaned) & echo up; exit {exitCode}");

        Assert.Equal(exitCode, await WaitForExitAsync(doozer));

        await FinishCleanupAsync(doozer);
        Assert.Empty(await doozer.Process.StandardError.ReadToEndAsync());
    }

    [SkippableFact]
    public async Task Lock_ParentIgnoresSigchld_ExitsWithItsCommand()
    {
        using ChildProcess doozer = await StartAsync("lock", "echo up; exit 3", "--ignore-signal=CHLD");

        Assert.Equal(3, await WaitForExitAsync(doozer));
        Assert.Equal(0, Store.Current.Stat("/lock").Length);
    }

    /// <summary>The error's author shows that an ordinary command needs no <c>/usr/bin/env</c>.</summary>
    [SkippableTheory]
    [InlineData("no-such-program", 127, "Error: cannot run no-such-program")]
    [InlineData("COLOR=blue printenv COLOR", 0, "blue")]
    public async Task Command_IsExecuted_UsesEnvOnlyForLeadingVariables(string command, int exitCode, string printed)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "other systems always have their launcher");

        ProgramResult result = await Programs.RunAsync(Programs.Doozer, ["lock", "job", "--", .. command.Split(' ')], uri: Uri);

        Assert.Equal(exitCode, result.ExitCode);
        Assert.StartsWith(printed, result.Output + result.Error, StringComparison.Ordinal);
    }

    /// <summary>PROGRAM is a link to <c>printenv</c> whose path contains '='. A shell would drop the variable <c>a.b</c>.</summary>
    [SkippableTheory]
    [InlineData("PROGRAM DOOZER_URI", "doozer:")]
    [InlineData("a.b=/blue PROGRAM a.b", "/blue")]
    [InlineData("PATH=/nowhere PROGRAM PATH", "/nowhere")]
    [InlineData("-i COLOR=blue PROGRAM", "COLOR=blue")]
    [InlineData("-iu a/b -- COLOR=blue PROGRAM COLOR", "blue")]
    [InlineData("-C DIRECTORY ./../day=1/printenv DOOZER_URI", "doozer:")]
    [InlineData("--chdir DIRECTORY COLOR=blue ./printenv COLOR", "blue")]
    [InlineData("--chdir=DIRECTORY PROGRAM DOOZER_URI", "doozer:")]
    [InlineData("COLOR=blue echo a/b=c", "a/b=c")]
    [InlineData("-Secho a/b=c", "a/b=c")]
    [InlineData("--split-string=echo a/b=c", "a/b=c")]
    public async Task Command_HasASlashBeforeAnEqualsSign_RunsTheProgram(string command, string printed)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "the rows use the options of GNU env");
        using var root = new ScratchDirectory();
        string directory = Directory.CreateDirectory(root.Below("day=1")).FullName;
        string program = File.CreateSymbolicLink(Path.Combine(directory, "printenv"), "/usr/bin/printenv").FullName;
        IEnumerable<string> words = command.Split(' ').Select(word => word
            .Replace("PROGRAM", program, StringComparison.Ordinal).Replace("DIRECTORY", directory, StringComparison.Ordinal));

        ProgramResult result = await Programs.RunAsync(Programs.Doozer, ["lock", "job", "--", .. words], uri: Uri);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.StartsWith(printed, Assert.Single(result.Output.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Job_StoppedBySigterm_KeepsItsClaimUntilItsDescendantsExit()
    {
        Store.WallMs = new DateTimeOffset(2026, 6, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        Store.Set("/job/job/state", """{"plan":{"cron":"0 0 1 1 *","zone":"UTC"},"next":"2026-01-01T00:00:00Z"}""");
        using ChildProcess doozer = await StartAsync("job", "trap 'exit 7' TERM; (env -i sh -c \"$0\" &); sleep 600 & wait");

        doozer.Signal("TERM");

        await ExpectAsync(doozer, "stopping");
        Assert.NotNull(Store.Current.GetEntry("/job/job/claim"));
        Assert.Equal(7, await FinishCleanupAsync(doozer));
        Assert.Null(Store.Current.GetEntry("/job/job/claim"));
    }

    private static async Task ExpectAsync(ChildProcess doozer, string? line) =>
        Assert.Equal(line, await doozer.Process.StandardOutput.ReadLineAsync().WaitAsync(TestTimes.Hang));

    private static async Task<int> FinishCleanupAsync(ChildProcess doozer)
    {
        await doozer.Process.StandardInput.WriteLineAsync();
        await ExpectAsync(doozer, "cleaned");
        return await WaitForExitAsync(doozer);
    }

    private static async Task<int> WaitForExitAsync(ChildProcess doozer)
    {
        await doozer.Process.WaitForExitAsync().WaitAsync(TestTimes.Hang);
        return doozer.Process.ExitCode;
    }

    private async Task<ChildProcess> StartAsync(string verb, string script, string signals = "--default-signal=HUP")
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "only Linux adopts orphans");
        string[] schedule = verb == "job" ? ["0 0 1 1 *"] : [];

        // Under nohup, the program would inherit an ignored SIGHUP.
        string[] arguments =
            [signals, Programs.Doozer, verb, "job", .. schedule, "--", "sh", "-c", $"exec 3<&0 4>&1; {script}", Worker];
        var doozer = new ChildProcess(Programs.StartInfo("env", arguments, Path.GetTempPath(), Uri));
        await ExpectAsync(doozer, "up");
        return doozer;
    }

    private sealed class ManualClock : TimeProvider
    {
        public int Seconds { get; set; }

        public override long GetTimestamp() => Seconds * TimestampFrequency;
    }
}
