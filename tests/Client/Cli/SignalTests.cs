using System.Diagnostics;
using System.Runtime.InteropServices;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class SignalTests
{
    private const int Terminate = 15;

    [SkippableFact]
    public async Task Watch_SignaledRepeatedlyDuringShutdown_ExitsCleanly()
    {
        Skip.If(OperatingSystem.IsWindows(), "it has no such signals");
        var watches = new TaskCompletionSource();
        await using var peer = new ScriptedPeer(async connection =>
        {
            await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Revision), new Response { Rev = 10 });

            // On a busy machine, the client may send keepalive probes first.
            while (await connection.ReceiveAsync() is { Verb: not DoozerVerb.Wait } question)
            {
                await connection.AnswerAsync(question, new Response());
            }

            watches.SetResult();
            await connection.WaitForClientToLeaveAsync();
        });
        string program = Environment.GetEnvironmentVariable("DOOZER_TEST_DOOZER") ?? Path.Combine(AppContext.BaseDirectory, "doozer");
        using var process = Process.Start(new ProcessStartInfo(program, ["-a", peer.Uri, "watch", "/**"]) { RedirectStandardError = true })!;
        Task<string> error = process.StandardError.ReadToEndAsync();
        await watches.Task.WaitAsync(TimeSpan.FromSeconds(60));

        while (!process.HasExited)
        {
            _ = Kill(process.Id, Terminate);
            await Task.Yield();
        }

        Assert.Equal((0, ""), (process.ExitCode, await error));
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Kill(int process, int signal);
}
