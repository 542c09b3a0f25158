using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>
/// Tests a paused node (<c>kill -STOP</c>): its kernel accepts connections and data, but the node never responds.
/// </summary>
public sealed class KeepAliveTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 8)]
    public void SilentNode_WithOrWithoutAnAlternative_IsAbandonedAfterItsLimit(bool isLastResort, int seconds)
    {
        var time = new FakeTimeProvider();
        var isClosed = false;
        using var keepAlive = new KeepAlive(time, () => (true, false, 0), () => { }, () => isClosed = true)
        {
            IsLastResort = () => isLastResort,
        };
        keepAlive.Start();

        for (var waited = TimeSpan.Zero; waited.TotalSeconds < seconds; waited += KeepAlive.Interval)
        {
            Assert.False(isClosed);
            time.Advance(KeepAlive.Interval);
        }

        Assert.True(isClosed);
    }

    [Theory]
    [InlineData(false, 1, true)]
    [InlineData(true, 4, false)]
    public void Node_LeavesARequestUnanswered_IsAbandonedIfTheKeepAliveAlsoFails(bool isAlive, int asked, bool isGivenUp)
    {
        var time = new FakeTimeProvider();
        (int questions, bool isOver, long bytes) = (0, false, 0);
        using var pulse = new KeepAlive(time, () => (true, false, bytes), Ask, () => isOver = true);
        pulse.Start();

        for (int look = 0; look < 2 * KeepAlive.MaxSilentChecks; look++)
        {
            time.Advance(KeepAlive.Interval);
        }

        Assert.Equal((asked, isGivenUp), (questions, isOver));

        void Ask()
        {
            questions++;
            bytes += isAlive ? 1 : 0;
        }
    }

    [Theory]
    [InlineData("get /x")]
    [InlineData("stat /x")]
    [InlineData("rev")]
    [InlineData("self")]
    [InlineData("wait -r 1 /*")]
    [InlineData("-r 1 get /x")]
    [InlineData("set /x 0 v")]
    [InlineData("del /x 3")]
    [InlineData("-r 1 dump /x")]
    [InlineData("leader x")]
    public async Task Command_NodeIsPaused_FailsOverWithinASecond(string line)
    {
        var asked = new TaskCompletionSource();
        await using var paused = new ScriptedPeer(async connection =>
        {
            await connection.ReceiveAsync();
            asked.SetResult();
            await connection.WaitForClientToLeaveAsync();
        })
        {
            IsOld = false,
            AnswersKeepAlives = false,
        };
        await using var other = ScriptedPeer.Answering(request => request switch
        {
            { Verb: DoozerVerb.Snapshot } => new Response { ErrCode = ServerError.UnknownVerb },
            { Verb: DoozerVerb.Walk, Offset: > 0 } => new Response { ErrCode = ServerError.Range },
            _ => new Response { Path = "/x", Rev = 3, Flags = DoozerFlag.Set, Value = ByteString.CopyFromUtf8("v") },
        });
        var run = new CommandRun();

        Task<CommandResult> command = run.RunAsync(["-a", $"{paused.Uri}&ca={other.Address}", .. line.Split(' ')], []);
        await asked.Task.WaitAsync(TestTimes.Hang);
        for (int look = 0; look < KeepAlive.MaxSilentChecks; look++)
        {
            run.Time.Advance(KeepAlive.Interval);
        }

        CommandResult result = await command;

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal((1, 1), (paused.Connections, other.Connections));
    }

    [Fact]
    public async Task Connect_NodeIsUnresponsive_TriesTheNextInParallel()
    {
        var asked = new TaskCompletionSource();
        await using var paused = new ScriptedPeer(async connection =>
        {
            await connection.ExpectAsync(DoozerVerb.Access);
            asked.SetResult();
            await connection.WaitForClientToLeaveAsync();
        })
        {
            AnswersKeepAlives = false,
        };
        await using var other = ScriptedPeer.Answering(_ => new Response { Rev = 3 });
        var run = new CommandRun();

        Task<CommandResult> command = run.RunAsync(["-a", $"{paused.Uri}&ca={other.Address}&sk=s", "rev"], []);
        await asked.Task.WaitAsync(TestTimes.Hang);
        await run.Time.PassAsync(TimeSpan.FromSeconds(0.5));

        Assert.Equal((0, "3\n"), ((await command).ExitCode, (await command).Output));
    }

    [Fact]
    public async Task Write_LargeAndSlow_ContinuesWhileKeepAlivesSucceedOnAnotherConnection()
    {
        (var written, var alive) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var peer = new ScriptedPeer(
            async connection =>
            {
                Request set = await connection.ExpectAsync(DoozerVerb.Set);
                written.SetResult();
                await alive.Task;
                await connection.AnswerAsync(set, new Response { Rev = 7 });
            },
            async connection =>
            {
                await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Self), new Response());
                await connection.WaitForClientToLeaveAsync();
                alive.SetResult();
            })
        {
            AnswersKeepAlives = false,
        };
        var run = new CommandRun();

        Task<CommandResult> command = run.RunAsync(["-a", peer.Uri, "set", "--force", "/x", "-1"], new byte[100_000]);
        await written.Task.WaitAsync(TestTimes.Hang);
        for (int look = 0; look < 2 * KeepAlive.MaxSilentChecks; look++)
        {
            run.Time.Advance(KeepAlive.Interval);
        }

        Assert.Equal((0, "7\n"), ((await command).ExitCode, (await command).Output));
    }

    [Theory]
    [InlineData("get -t 50ms /x", 50, "Error: no response within the timeout (-t)\n")]
    [InlineData("set -t 500ms /x 0 v", 500, "Error: outcome unknown: no response within the timeout (-t); the change may or may not have happened, read the file before you try again\n")]
    public async Task Command_WithATimeout_ExitsWithinIt(string line, int timeoutMs, string error)
    {
        var run = new CommandRun();
        await using var peer = new ScriptedPeer(async connection =>
        {
            await connection.ReceiveAsync();
            run.Time.Advance(TimeSpan.FromMilliseconds(timeoutMs));
            await connection.WaitForClientToLeaveAsync();
        });

        CommandResult result = await run.RunAsync(["-a", peer.Uri, .. line.Split(' ')], []);

        Assert.Equal((2, "", error), (result.ExitCode, result.Output, result.Error));
    }
}
