using System.Diagnostics;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class SignalTests
{
    private const int Terminate = 15;

    [SkippableFact]
    public async Task Watch_SignaledRepeatedlyDuringShutdown_ExitsCleanly()
    {
        Skip.If(OperatingSystem.IsWindows(), "Windows has no POSIX signals");
        var watches = new TaskCompletionSource();

        // The process runs in real time and may reconnect on a busy machine, so the script accepts requests in any order.
        await using var peer = new ScriptedPeer(async connection =>
        {
            while (await connection.ReceiveAsync() is { Verb: not DoozerVerb.Wait } request)
            {
                await connection.AnswerAsync(request, new Response { Rev = 10 });
            }

            watches.TrySetResult();
            await connection.WaitForClientToLeaveAsync();
        });
        var start = new ProcessStartInfo(Programs.Doozer, ["-a", peer.Uri, "watch", "/**"]) { RedirectStandardError = true };
        using var process = Process.Start(start)!;
        Task<string> error = process.StandardError.ReadToEndAsync();
        await watches.Task.WaitAsync(TestTimes.Hang);

        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        while (!process.HasExited)
        {
            Assert.False(timeout.IsCancellationRequested, "doozer did not exit after SIGTERM");
            process.Signal(Terminate);
            await Task.Yield();
        }

        Assert.Equal((0, ""), (process.ExitCode, await error));
    }

    [SkippableFact]
    public async Task Load_StandardInputIsClosed_FailsInsteadOfReadingTheRuntimesSignals()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "the check needs /proc");
        Skip.If(Programs.Doozer == Programs.BuiltDoozer, "only the native program starts without standard input");
        await using var peer = ScriptedPeer.Answering(_ => new Response { Rev = 10 });

        var result = await Programs.RunAsync("sh", ["-c", "exec \"$0\" load <&-", Programs.Doozer], uri: peer.Uri);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains("it is closed", result.Error, StringComparison.Ordinal);
    }
}
