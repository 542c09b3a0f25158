using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class WriteTests
{
    private const string Advice = "; the change may or may not have happened, read the file before you try again\n";

    [Theory]
    [InlineData("set /x 0")]
    [InlineData("add /x")]
    [InlineData("del /x 3")]
    [InlineData("nop")]
    public async Task Write_ConnectionBreaksAfterSending_IsUnknownAndNotRetried(string line)
    {
        await using var first = new ScriptedPeer(async connection => await connection.ReceiveAsync());
        await using var second = ScriptedPeer.Answering(_ => new Response { Rev = 1 });

        CommandResult result = await CommandRun.OfAsync(["-a", $"{first.Uri}&ca={second.Address}", .. line.Split(' ')]);

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
        Assert.Equal(
            $"Error: outcome unknown: the connection to {first.Address} broke: closed by the node{Advice}", result.Error);
        Assert.Equal((1, 0), (first.Connections, second.Connections));
    }

    /// <summary>The write can be retried on another node, but if none is reachable, it may already have been applied.</summary>
    [Fact]
    public async Task Set_ServersUnreachableAfterSending_OutcomeIsUnknown()
    {
        ScriptedPeer? peer = null;
        peer = new ScriptedPeer(async connection =>
        {
            await connection.AnswerAsync(
                await connection.ExpectAsync(DoozerVerb.Status), new Response { Value = new StatusReport { Joined = true }.ToByteString() });
            await connection.ExpectAsync(DoozerVerb.Transaction);
            peer!.StopListening();
        })
        {
            IsOld = false,
        };
        await using ScriptedPeer disposing = peer;

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "set", "--force", "/x", "-1", "v");

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith("Error: outcome unknown: connection lost", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Txn_ReadOfAnOmittedValueFails_IsNotReportedAsUnchanged()
    {
        var committed = new TransactionAnswer { Succeeded = true, Revision = 8, Found = { new TransactionFound { Rev = 5 } } };
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(request => request.Verb switch
        {
            DoozerVerb.Status => new() { Value = new StatusReport { Joined = true }.ToByteString() },
            DoozerVerb.Transaction => new() { Value = committed.ToByteString() },
            _ => new() { ErrCode = ServerError.TooLate },
        }))
        {
            IsOld = false,
        };

        CommandResult result = await CommandRun.WithInputAsync("set /x 1\nread /large", "-a", peer.Uri, "txn", "--force");

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
        Assert.StartsWith("Error: outcome unknown: ", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Touch_ConnectionBreaks_RetriesTheReadButReportsTheWriteAsUnknown()
    {
        await using var first = new ScriptedPeer(async connection => await connection.ExpectAsync(DoozerVerb.Get));
        await using var second = new ScriptedPeer(async connection =>
        {
            await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Get), new Response { Rev = 4 });
            await connection.ExpectAsync(DoozerVerb.Set);
        });

        CommandResult result = await CommandRun.OfAsync("-a", $"{first.Uri}&ca={second.Address}", "touch", "/x");

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith($"Error: outcome unknown: the connection to {second.Address} broke", result.Error, StringComparison.Ordinal);
        Assert.Equal((1, 1), (first.Connections, second.Connections));
    }

    [Fact]
    public async Task Write_AnsweredWithGarbage_IsUnknown()
    {
        await using var peer = new ScriptedPeer(async connection =>
        {
            await connection.ReceiveAsync();
            await connection.SendAsync(new byte[] { 0xff, 0, 0, 0 });
            await connection.WaitForClientToLeaveAsync();
        });

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "nop");

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith(
            $"Error: outcome unknown: {peer.Address} does not speak the Doozer protocol", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_InterruptedAfterSending_IsUnknown()
    {
        using var stop = new CancellationTokenSource();
        await using var peer = new ScriptedPeer(async connection =>
        {
            await connection.ReceiveAsync();
            await stop.CancelAsync();
            await connection.WaitForClientToLeaveAsync();
        });

        CommandResult result = await new CommandRun().RunAsync(["-a", peer.Uri, "nop"], [], stop.Token);

        Assert.Equal((2, $"Error: outcome unknown: interrupted before the response arrived{Advice}"), (result.ExitCode, result.Error));
    }

    [Fact]
    public async Task Write_FirstAddressDead_FailsOverToTheNext()
    {
        await using var peer = ScriptedPeer.Answering(_ => new Response { Rev = 8 });

        CommandResult result = await CommandRun.WithInputAsync(
            "v", "-a", $"doozer:?ca={ScriptedPeer.DeadAddress()}&ca={peer.Address}", "set", "/x", "0");

        Assert.Equal((0, "8\n", ""), (result.ExitCode, result.Output, result.Error));
    }

    [Fact]
    public async Task Write_ReadOnlyServer_FailsOverToTheNext()
    {
        await using var first = ScriptedPeer.Answering(_ => new Response { ErrCode = ServerError.ReadOnly });
        await using var second = ScriptedPeer.Answering(_ => new Response { Rev = 8 });

        CommandResult result = await CommandRun.WithInputAsync("v", "-a", $"{first.Uri}&ca={second.Address}", "set", "/x", "0");

        Assert.Equal((0, "8\n", ""), (result.ExitCode, result.Output, result.Error));
        Assert.Equal((1, 1), (first.Connections, second.Connections));
    }

    [Fact]
    public async Task Write_EveryServerReadOnly_ReportsItAfterTryingEachOnce()
    {
        await using var first = ScriptedPeer.Answering(_ => new Response { ErrCode = ServerError.ReadOnly });
        await using var second = ScriptedPeer.Answering(_ => new Response { ErrCode = ServerError.ReadOnly });

        CommandResult result = await CommandRun.OfAsync("-a", $"{first.Uri}&ca={second.Address}", "nop");

        Assert.Equal(2, result.ExitCode);
        Assert.Equal(
            "Error: READONLY: no reachable node accepts writes; add other nodes to the URI with ca=\n", result.Error);
        Assert.Equal((1, 1), (first.Connections, second.Connections));
    }

    [Fact]
    public async Task Set_EveryServerRejectsTheTransaction_IsADefiniteFailure()
    {
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(request => request.Verb == DoozerVerb.Status
            ? new Response { Value = new StatusReport { Joined = true }.ToByteString() } : new Response { ErrCode = ServerError.ReadOnly }))
        {
            IsOld = false,
        };

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "set", "/x", "0", "v");

        Assert.Equal((2, "Error: READONLY: no reachable node accepts writes; add other nodes to the URI with ca=\n"), (result.ExitCode, result.Error));
    }

    [Fact]
    public async Task Write_ReadOnlyAndDeadServers_AreBothNamed()
    {
        string dead = ScriptedPeer.DeadAddress();
        await using var peer = ScriptedPeer.Answering(_ => new Response { ErrCode = ServerError.ReadOnly });

        CommandResult result = await CommandRun.OfAsync("-a", $"{peer.Uri}&ca={dead}", "nop");

        Assert.Equal(2, result.ExitCode);
        Assert.EndsWith(
            $"; tried {peer.Address}, and could not connect to {dead} (connection refused)\n", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Read_ReadOnlyResponse_IsAnOrdinaryError()
    {
        await using var first = ScriptedPeer.Answering(_ => new Response { ErrCode = ServerError.ReadOnly });
        await using var second = ScriptedPeer.Answering(_ => new Response());

        CommandResult result = await CommandRun.OfAsync("-a", $"{first.Uri}&ca={second.Address}", "get", "/x");

        Assert.Equal((2, 0), (result.ExitCode, second.Connections));
    }
}
