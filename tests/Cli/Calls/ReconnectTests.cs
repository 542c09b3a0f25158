using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class ReconnectTests
{
    [Fact]
    public async Task Watch_ConnectionBreaks_ResumesOnTheSecondAddressAtTheNextRevision()
    {
        using var stop = new CancellationTokenSource();
        await using var first = new ScriptedPeer(async connection =>
        {
            await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Revision), new Response { Rev = 10 });
            await connection.AnswerAsync(await ExpectWaitAsync(connection, 10), Change(12));
            await ExpectWaitAsync(connection, 13);
        });
        await using var second = new ScriptedPeer(async connection =>
        {
            await connection.AnswerAsync(await ExpectWaitAsync(connection, 13), Change(13));
            await connection.AnswerAsync(await ExpectWaitAsync(connection, 14), Change(20));
            await ExpectWaitAsync(connection, 21);
            await stop.CancelAsync();
        });

        CommandResult result = await new CommandRun().RunAsync(
            ["-a", $"{first.Uri}&ca={second.Address}", "watch", "/**"], [], stop.Token);

        Assert.Equal("/x 12 set 1\nv\n/x 13 set 1\nv\n/x 20 set 1\nv\n", result.Output);
        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal((1, 1), (first.Connections, second.Connections));
    }

    [Fact]
    public async Task Watch_TruncatedResponse_IsRetriedAndPrintedOnce()
    {
        using var stop = new CancellationTokenSource();
        await using var peer = new ScriptedPeer(
            async connection =>
            {
                Request wait = await ExpectWaitAsync(connection, 5);
                Response change = Change(5);
                change.Tag = wait.Tag;
                byte[] frame = PeerConnection.Frame(change);
                await connection.SendAsync(frame.AsMemory(0, frame.Length - 1));
            },
            async connection =>
            {
                await connection.AnswerAsync(await ExpectWaitAsync(connection, 5), Change(5));
                await ExpectWaitAsync(connection, 6);
                await stop.CancelAsync();
            });

        CommandResult result = await new CommandRun().RunAsync(["-a", peer.Uri, "-r", "5", "watch", "/**"], [], stop.Token);

        Assert.Equal((0, "/x 5 set 1\nv\n"), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData("get /x", DoozerVerb.Get)]
    [InlineData("stat /x", DoozerVerb.Stat)]
    [InlineData("rev", DoozerVerb.Revision)]
    [InlineData("self", DoozerVerb.Self)]
    [InlineData("wait -r 1 /*", DoozerVerb.Wait)]
    public async Task Read_ConnectionBreaks_IsRetriedOnAnotherNode(string line, int verb)
    {
        await using var first = new ScriptedPeer(async connection => await connection.ExpectAsync(verb))
        {
            AnswersKeepAlives = false,
        };
        await using var second = new ScriptedPeer(async connection =>
            await connection.AnswerAsync(await connection.ExpectAsync(verb), Change(3)))
        {
            AnswersKeepAlives = false,
        };

        CommandResult result = await CommandRun.OfAsync(["-a", $"{first.Uri}&ca={second.Address}", .. line.Split(' ')]);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.NotEmpty(result.Output);
        Assert.Equal((1, 1), (first.Connections, second.Connections));
    }

    [Fact]
    public async Task Read_NodesStopResponding_FailsAfterThirtySeconds()
    {
        await using var peer = new ScriptedPeer(async connection => await connection.ReceiveAsync());
        var run = new CommandRun();

        CommandResult result = await run.RunAsync(["-a", peer.Uri, "get", "/x"], []);

        Assert.Equal(2, result.ExitCode);
        Assert.Equal($"Error: connection lost: no answer for 30 s; tried {peer.Address} (connection broke)\n", result.Error);
        Assert.InRange(run.Pauses.Sum(pause => pause.TotalSeconds), 28, 30);

        // The client backs off instead of flooding a broken server with connections.
        Assert.InRange(peer.Connections, 10, 60);
        Assert.Equal(TimeSpan.FromSeconds(1), run.Pauses.Max());
    }

    [Fact]
    public async Task List_NodeStopsRespondingBeforeTheNames_FailsLikeASingleRead()
    {
        await using var peer = new ScriptedPeer(
            async connection =>
            {
                Request stat = await connection.ExpectAsync(DoozerVerb.Stat);
                await connection.AnswerAsync(stat, new Response { Rev = DoozerRevision.Directory, Len = 1 });
                await connection.ExpectAsync(DoozerVerb.GetDirectory);
            },
            async connection => await connection.ReceiveAsync());

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "-r", "1", "ls", "/x");

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith($"Error: connection lost: no answer for 30 s; tried {peer.Address} ", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rev_ResponseHasNoRevision_Fails()
    {
        await using var peer = ScriptedPeer.Answering(_ => new Response());

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "rev");

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
    }

    [Fact]
    public async Task Read_ServersPermanentlyDown_NamesThemInTheFinalError()
    {
        ScriptedPeer? peer = null;

        // The port is reserved, so that the retries cannot reach the peer of another test.
        peer = new ScriptedPeer(TestPorts.Take(), async connection =>
        {
            await connection.ReceiveAsync();
            peer!.StopListening();
        });
        await using ScriptedPeer disposing = peer;

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "get", "/x");

        Assert.Equal(2, result.ExitCode);
        Assert.Equal($"Error: connection lost: no answer for 30 s; tried {peer.Address} (connection refused)\n", result.Error);
    }

    [Fact]
    public async Task Watch_TwoSecondsOfSilence_AreReportedOnce()
    {
        await using var peer = new ScriptedPeer(async connection => await connection.ReceiveAsync());
        var run = new CommandRun();

        CommandResult result = await run.RunAsync(["-a", peer.Uri, "-r", "1", "watch", "/*"], []);

        string[] lines = result.Error.Split('\n');
        Assert.Equal($"doozer: lost the connection to {peer.Address}, reconnecting ...", lines[0]);
        Assert.StartsWith("Error: connection lost", lines[1], StringComparison.Ordinal);
        Assert.Equal(3, lines.Length);

        // One of the backoff delays elapses exactly when the notice is due.
        TimeSpan passed = TimeSpan.Zero;
        Assert.Contains(run.Pauses, pause => (passed += pause) == TimeSpan.FromSeconds(2));
    }

    [Fact]
    public async Task Watch_ResponseBetweenFailures_ResetsTheThirtySecondTimeout()
    {
        using var stop = new CancellationTokenSource();
        long revision = 1;
        await using var peer = new ScriptedPeer(async connection =>
        {
            Request wait = await ExpectWaitAsync(connection, revision);
            if (revision == 200)
            {
                await stop.CancelAsync();
                return;
            }

            await connection.AnswerAsync(wait, Change(revision++));
        });
        var run = new CommandRun();

        CommandResult result = await run.RunAsync(["-a", peer.Uri, "-r", "1", "watch", "/*"], [], stop.Token);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal(199 * 2, result.Output.Count(character => character == '\n'));
    }

    [Fact]
    public async Task Watch_HistoryCompactedMeanwhile_FailsWithTooLate()
    {
        await using var peer = new ScriptedPeer(
            async connection => await connection.ReceiveAsync(),
            async connection => await connection.AnswerAsync(await connection.ReceiveAsync(), new Response { ErrCode = ServerError.TooLate }));

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "-r", "5", "watch", "/*");

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith("Error: TOO_LATE: revision 5 is no longer in the history", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("the same", 0, "")]
    [InlineData("another", 2, "Error: this is another store: ")]
    public async Task Watch_ConnectionBreaks_ResumesOnlyInTheSameStore(string cluster, int exitCode, string error)
    {
        using var stop = new CancellationTokenSource();
        await using var peer = new ScriptedPeer(
            async connection =>
            {
                await AnswerStatusAsync(connection, "the same");
                await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Revision), new Response { Rev = 40 });
                Assert.Equal(40, (await connection.ExpectAsync(DoozerVerb.Follow)).Rev);
            },
            async connection =>
            {
                await AnswerStatusAsync(connection, cluster, 1000);
                Assert.Equal(40, (await connection.ExpectAsync(DoozerVerb.Follow)).Rev);
                await stop.CancelAsync();
            })
        {
            IsOld = false,
        };

        CommandResult result = await new CommandRun().RunAsync(["-a", peer.Uri, "watch", "/x/*"], [], stop.Token);

        Assert.Equal((exitCode, ""), (result.ExitCode, result.Output));
        Assert.StartsWith(error, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1000, 0, "7 leads one\n7 leads two\n", "")]
    [InlineData(9, 2, "7 leads one\n", "Error: this is another store: ")]
    public async Task LeaderWatched_DifferentStoreAfterReconnect_IsAcceptedIfItsRevisionsAreHigher(long revision, int exitCode, string output, string error)
    {
        using var stop = new CancellationTokenSource();
        await using var peer = new ScriptedPeer(connection => LeadAsync(connection, "one"), connection => LeadAsync(connection, "two"))
        {
            IsOld = false,
        };

        CommandResult result = await new CommandRun().RunAsync(["-a", peer.Uri, "leader", "--watch", "x"], [], stop.Token);

        Assert.Equal((exitCode, output), (result.ExitCode, result.Output));
        Assert.StartsWith(error, result.Error, StringComparison.Ordinal);

        async Task LeadAsync(PeerConnection connection, string leader)
        {
            long newest = leader == "two" ? revision : 9;
            await AnswerStatusAsync(connection, leader, newest);
            await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Revision), new Response { Rev = newest });
            await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Get), new Response { Rev = 7, Value = ByteString.CopyFromUtf8(leader) });
            Assert.Equal(newest + 1, (await connection.ExpectAsync(DoozerVerb.Follow)).Rev);
            if (leader == "two")
            {
                await stop.CancelAsync();
            }
        }
    }

    [Fact]
    public async Task Interrupt_DuringARead_IsReportedAndFails()
    {
        using var stop = new CancellationTokenSource();
        await using var peer = new ScriptedPeer(async connection =>
        {
            await connection.ReceiveAsync();
            await stop.CancelAsync();
            await connection.WaitForClientToLeaveAsync();
        });

        CommandResult result = await new CommandRun().RunAsync(["-a", peer.Uri, "get", "/x"], [], stop.Token);

        Assert.Equal((2, "Error: interrupted\n"), (result.ExitCode, result.Error));
    }

    private static async Task AnswerStatusAsync(PeerConnection connection, string cluster, long revision = 0) => await connection.AnswerAsync(
        await connection.ExpectAsync(DoozerVerb.Status), new Response { Value = new StatusReport { ClusterId = cluster, Revision = revision }.ToByteString() });

    private static async Task<Request> ExpectWaitAsync(PeerConnection connection, long revision)
    {
        Request request = await connection.ExpectAsync(DoozerVerb.Wait);
        Assert.Equal(revision, request.Rev);
        return request;
    }

    private static Response Change(long revision) =>
        new() { Path = "/x", Rev = revision, Flags = DoozerFlag.Set, Value = ByteString.CopyFromUtf8("v") };
}
