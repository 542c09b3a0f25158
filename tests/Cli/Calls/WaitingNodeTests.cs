using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Tests nodes that are running but cannot serve yet.</summary>
public sealed class WaitingNodeTests
{
    [Theory]
    [InlineData("get /x")]
    [InlineData("rev")]
    [InlineData("self")]
    [InlineData("stat /x")]
    [InlineData("find /x")]
    [InlineData("wait /x")]
    [InlineData("set /x 0 v")]
    [InlineData("nop")]
    [InlineData("locks")]
    public async Task Command_FirstNodeHasJustJoined_IsExecutedByTheNext(string line)
    {
        await using var waiting = Waiting("start db2");
        await using var serving = new ScriptedPeer(connection => connection.AnswerAllAsync(Serve))
        {
            IsOld = false,
            AnswersKeepAlives = false,
        };

        CommandResult result = await CommandRun.OfAsync(["-a", $"{waiting.Uri}&ca={serving.Address}", .. line.Split(' ')]);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.True(waiting.Connections > 0);
    }

    [Theory]
    [InlineData("get /x")]
    [InlineData("rev")]
    [InlineData("set /x 0 v")]
    public async Task Command_AllNodesAreWaiting_ReportsTheReason(string line)
    {
        await using var one = Waiting("start db2");
        await using var two = Waiting("start db1");

        CommandResult result = await CommandRun.OfAsync(["-a", $"{one.Uri}&ca={two.Address}", .. line.Split(' ')]);

        Assert.Equal(
            (2, $"Error: cannot connect: tried {one.Address} (not ready: start db2), {two.Address} (not ready: start db1)\n"), (result.ExitCode, result.Error));
    }

    [Fact]
    public async Task Command_OnlyNodeIsWaiting_ReportsTheReason()
    {
        await using var only = Waiting("start db2");

        CommandResult result = await CommandRun.OfAsync("-a", only.Uri, "get", "/x");

        Assert.Equal((2, $"Error: cannot connect: tried {only.Address} (not ready: start db2)\n"), (result.ExitCode, result.Error));
    }

    [Theory]
    [InlineData("get /x")]
    [InlineData("set /x 0 v")]
    public async Task Command_FirstNodeIsAtItsConnectionLimit_IsExecutedByTheNext(string line)
    {
        await using var full = new ScriptedPeer(connection => connection.AnswerAllAsync(request => new Response
        {
            ErrCode = ServerError.Other,
            ErrDetail = "limit exceeded: this node has 9 connections",
            Reason = request.Verb < DoozerVerb.Status ? 0 : (int)DoozerErrorCode.LimitExceeded,
        }))
        { IsOld = false };
        await using var serving = new ScriptedPeer(connection => connection.AnswerAllAsync(Serve)) { IsOld = false };

        CommandResult result = await CommandRun.OfAsync(["-a", $"{full.Uri}&ca={serving.Address}", .. line.Split(' ')]);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.True(full.Connections > 0);
    }

    /// <summary>Creates a node that answers STATUS, rejects writes, and closes the connection on a read.</summary>
    private static ScriptedPeer Waiting(string reason) => new(async connection =>
    {
        while (await connection.ReceiveAsync() is { } request && request.Verb is DoozerVerb.Status or DoozerVerb.Set or DoozerVerb.Nop)
        {
            await connection.AnswerAsync(request, request.Verb == DoozerVerb.Status
                ? new Response { Value = new StatusReport { Joined = false, Waits = reason }.ToByteString() } : new Response { ErrCode = ServerError.ReadOnly });
        }
    })
    { IsOld = false, AnswersKeepAlives = false };

    private static Response Serve(Request request) => request.Verb switch
    {
        DoozerVerb.Status => new Response { Value = new StatusReport { ClusterId = "one", Revision = 5, Joined = true }.ToByteString() },
        DoozerVerb.Walk => new Response { ErrCode = ServerError.Range },
        DoozerVerb.Stat => new Response { Rev = 3, Len = 1 },
        DoozerVerb.Transaction => new Response { Value = new TransactionAnswer { Succeeded = true, Revision = 6 }.ToByteString(), Rev = 6 },
        > DoozerVerb.Status => new Response { ErrCode = ServerError.UnknownVerb },
        _ => new Response { Rev = 5, Path = "/x", Value = ByteString.CopyFromUtf8("v"), Flags = 4 },
    };
}
