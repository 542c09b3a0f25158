using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests.Locks;

/// <summary>
/// Tests <c>doozer elect</c> and <c>doozer leader</c>. Steps that must happen during leadership are performed by the child
/// command.
/// </summary>
public sealed class ElectionTests
{
    private static readonly string Program = Programs.Doozer;

    [SkippableTheory]
    [InlineData("test \"$($0 -a $1 leader 'a b')\" = here && exit 7", 7)]
    [InlineData("$0 -a $1 locks | grep -q '^leader/a b  *holds' && exit 7", 7)]
    [InlineData("$0 -a $1 elect -t 0 'a b' -- true 2>/dev/null", 124)]
    [InlineData("$0 -a $1 elect -t 0 other -- true", 0)]
    [InlineData("$0 -a $1 del $DOOZER_LOCK_FILE -1 && sleep 600", 123)]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Elect_NoLeader_PublishesAndRunsTheCommandAndResigns(string script, int exitCode)
    {
        Skip.If(OperatingSystem.IsWindows(), "the commands need a POSIX shell");
        await using GatewayHost host = await GatewayHost.StartAsync();
        string uri = $"doozer:?ca={host.Address}";

        CommandResult result = await CommandRun.OfAsync("-a", uri, "elect", "--value", "here", "a b", "--", "sh", "-c", script, Program, uri);

        Assert.Equal((exitCode, exitCode == 123 ? "Error: the leadership of a b was lost, so the command was terminated\n" : ""), (result.ExitCode, result.Error));
        Assert.Equal((0, 0), (host.Store.Current.Stat("/lock").Length, host.Store.Current.Stat("/leader").Length));
        CommandResult leader = await CommandRun.OfAsync("-a", uri, "leader", "a b");
        Assert.Equal((3, "", "Nobody leads a b\n"), (leader.ExitCode, leader.Output, leader.Error));
    }

    [Fact]
    public async Task Leader_Watched_IsPrintedInitiallyAndOnEachChange()
    {
        using var stop = new CancellationTokenSource();
        await using var peer = new ScriptedPeer(async connection =>
        {
            await AnswerAsync(DoozerVerb.Revision, 0, new Response { Rev = 10 });
            await AnswerAsync(DoozerVerb.Get, 10, new Response { Rev = 7, Value = ByteString.CopyFromUtf8("a") });
            await AnswerAsync(DoozerVerb.Wait, 11, new Response { Path = "/leader/x", Rev = 12, Flags = DoozerFlag.Delete });
            await AnswerAsync(DoozerVerb.Wait, 13, new Response { Path = "/leader/x", Rev = 13, Flags = DoozerFlag.Set, Value = ByteString.CopyFromUtf8("b\nc") });

            // The revision is no longer in the history, and nothing has changed.
            await AnswerAsync(DoozerVerb.Wait, 14, new Response { ErrCode = ServerError.TooLate });
            await AnswerAsync(DoozerVerb.Revision, 0, new Response { Rev = 50 });
            await AnswerAsync(DoozerVerb.Get, 50, new Response { Rev = 13, Value = ByteString.CopyFromUtf8("b\nc") });
            await connection.ExpectAsync(DoozerVerb.Wait);
            await stop.CancelAsync();

            async Task AnswerAsync(int verb, long revision, Response answer)
            {
                Request request = await connection.ExpectAsync(verb);
                Assert.Equal(revision, request.Rev);
                await connection.AnswerAsync(request, answer);
            }
        });

        CommandResult result = await new CommandRun().RunAsync(["-a", peer.Uri, "leader", "--watch", "x"], [], stop.Token);

        Assert.Equal((0, "7 leads a\n12 nobody\n13 leads b c\n", ""), (result.ExitCode, result.Output, result.Error));
    }
}
