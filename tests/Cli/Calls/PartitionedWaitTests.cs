using Doozer.Cli.Calls;
using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Tests commands whose node is partitioned from the majority at revision 4, while they wait.</summary>
public sealed class PartitionedWaitTests
{
    private readonly CommandRun _run = new();

    [Theory]
    [InlineData("-r 5 wait /leader/*", "/leader/x 6 set 3\nnew\n")]
    [InlineData("-r 5 watch /leader/*", "/leader/x 6 set 3\nnew\n")]
    [InlineData("leader --watch x", "3 leads old\n6 leads new\n")]
    [InlineData("-r 5 get /leader/x", "new")]
    public async Task Command_AnotherNodeHasAQuorum_ContinuesThere(string line, string expected)
    {
        using var stop = new CancellationTokenSource();
        await using ScriptedPeer partitioned = CreatePartitionedNode();
        await using var healthy = new ScriptedPeer(async connection =>
        {
            Request request = await connection.ReceiveAsync();
            Assert.Equal(5, request.Rev);
            await connection.AnswerAsync(
                request, new() { Path = "/leader/x", Rev = 6, Flags = DoozerFlag.Set, Value = ByteString.CopyFromUtf8("new") });
            await connection.ExpectAsync(DoozerVerb.Wait);
            await stop.CancelAsync();
        });

        string uri = $"{partitioned.Uri}&ca={healthy.Address}";
        CommandResult result = await _run.RunAsync(["-a", uri, .. line.Split(' ')], [], stop.Token);

        Assert.Equal((0, expected), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData("-r 5 wait /leader/*")]
    [InlineData("-r 5 -t 8s wait /leader/*")]
    [InlineData("-r 5 -t 4s wait /leader/*")]
    [InlineData("-r 5 -t 4s watch /leader/*")]
    [InlineData("-t 85s leader --watch x")]
    [InlineData("-r 5 watch /leader/*")]
    [InlineData("leader --watch x")]
    public async Task Command_NoOtherAddress_Fails(string line)
    {
        await using ScriptedPeer partitioned = CreatePartitionedNode();

        CommandResult result = await _run.RunAsync(["-a", partitioned.Uri, .. line.Split(' ')], []);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains("Error: cannot tell whether the store has changed", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Read_FailsOverToAPartitionedNodeThatLacksItsRevision_Fails()
    {
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var crashing = new ScriptedPeer(TestPorts.Take(), async connection =>
        {
            await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Revision), new() { Rev = 9 });
            await connection.ExpectAsync(DoozerVerb.Get);
        });
        await using var partitioned = new ScriptedPeer(async connection =>
        {
            while (true)
            {
                Request request = await connection.ReceiveAsync();
                if (request.Verb == DoozerVerb.Get)
                {
                    held.TrySetResult();
                    continue;
                }

                await connection.AnswerAsync(request, request.Verb == DoozerVerb.Read ? Unavailable() : new());
            }
        })
        { IsOld = false };
        string uri = $"{crashing.Uri}&ca={partitioned.Address}";
        Task<CommandResult> command = _run.RunAsync(["-a", uri, "leader", "--watch", "x"], []);
        await held.Task.WaitAsync(TestTimes.Hang);
        crashing.StopListening();

        CommandResult result = await _run.Time.RunAsync(command, timer => timer == QuorumCheck.Interval);

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
        Assert.Contains("Error: cannot read revision 9", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wait_QuorumReturnsBetweenOutages_KeepsWaiting()
    {
        int polls = 0;
        var change = new FileChange { File = new() { Path = "/x", Rev = 6 }, Kind = (int)DoozerEventKind.Delete };
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(request =>
        {
            if (request.Verb == DoozerVerb.Follow)
            {
                polls++;
                return polls < 30 ? PollInVain() : new() { Value = new FollowAnswer { Changes = { change } }.ToByteString() };
            }

            return request.Verb == DoozerVerb.Read && polls % 4 != 0 ? Unavailable() : new();
        }))
        { IsOld = false };

        CommandResult result = await _run.RunAsync(["-a", peer.Uri, "-r", "5", "wait", "/*"], []);

        Assert.Equal((0, "/x 6 del 0\n\n"), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData("wait")]
    [InlineData("watch")]
    public async Task Timeout_NodeWasBehind_PrintsTheMissedChange(string verb)
    {
        bool hasCaughtUp = false;
        var change = new FileChange { File = new() { Path = "/x", Rev = 6 }, Kind = (int)DoozerEventKind.Delete };
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(request =>
        {
            hasCaughtUp |= request.Verb == DoozerVerb.Read;
            if (request.Verb != DoozerVerb.Follow)
            {
                return new();
            }

            return hasCaughtUp ? new() { Value = new FollowAnswer { Changes = { change } }.ToByteString() } : PollInVain();
        }))
        { IsOld = false };

        CommandResult result = await _run.RunAsync(["-a", peer.Uri, "-r", "5", "-t", "1s", verb, "/*"], []);

        Assert.Equal((0, "/x 6 del 0\n\n"), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData("wait")]
    [InlineData("watch")]
    public async Task Timeout_EmptyPageEndsBeforeTheNodesRevision_ReadsTheRest(string verb)
    {
        bool hasCaughtUp = false;
        var change = new FileChange { File = new() { Path = "/x", Rev = 6 }, Kind = (int)DoozerEventKind.Delete };
        var pages = new Queue<FollowAnswer>([new() { Next = 6, Revision = 6 }, new() { Next = 7, Revision = 6, Changes = { change } }]);
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(request =>
        {
            hasCaughtUp |= request.Verb == DoozerVerb.Read;
            if (request.Verb != DoozerVerb.Follow)
            {
                return new();
            }

            return hasCaughtUp ? new() { Value = pages.Dequeue().ToByteString() } : PollInVain();
        }))
        { IsOld = false };

        CommandResult result = await _run.RunAsync(["-a", peer.Uri, "-r", "5", "-t", "1s", verb, "/*"], []);

        Assert.Equal((0, "/x 6 del 0\n\n"), (result.ExitCode, result.Output));
    }

    private static Response Unavailable() => new() { ErrCode = ServerError.Other, Reason = (int)DoozerErrorCode.Unavailable };

    private Response PollInVain()
    {
        _run.Time.Advance(QuorumCheck.Interval);
        return new() { Value = new FollowAnswer { Next = 5 }.ToByteString() };
    }

    private ScriptedPeer CreatePartitionedNode() => new(async connection =>
    {
        while (true)
        {
            Request request = await connection.ReceiveAsync();
            if (request is { Verb: DoozerVerb.Wait or DoozerVerb.Get, Rev: > 4 })
            {
                await _run.Time.PassAsync(QuorumCheck.Interval);
                continue;
            }

            await connection.AnswerAsync(request, request.Verb switch
            {
                DoozerVerb.Follow => PollInVain(),
                DoozerVerb.Read => Unavailable(),
                DoozerVerb.Get => new() { Rev = 3, Value = ByteString.CopyFromUtf8("old") },
                _ => new() { Rev = 4 },
            });
        }
    })
    { IsOld = false };
}
