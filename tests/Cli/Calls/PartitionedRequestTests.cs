using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Tests commands whose first node answers that it cannot reach a majority.</summary>
public sealed class PartitionedRequestTests
{
    private int _refusals;

    [Theory]
    [InlineData("get /app/x", "old")]
    [InlineData("stat /app/x", "old")]
    [InlineData("ls /app", "old")]
    [InlineData("put /app/x new", "new")]
    [InlineData("set --force /app/x -1 new", "new")]
    [InlineData("nop", "old")]
    public async Task Command_AnotherNodeHasAQuorum_SucceedsThere(string line, string value)
    {
        await using ScriptedPeer partitioned = CreatePartitionedNode();
        await using GatewayHost healthy = await GatewayHost.StartAsync();
        healthy.Store.Set("/app/x", "old");

        CommandResult result = await CommandRun.OfAsync(["-a", $"{partitioned.Uri}&ca={healthy.Address}", .. line.Split(' ')]);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal(1, _refusals);
        Assert.Equal(value, (await CommandRun.OfAsync("-a", $"doozer:?ca={healthy.Address}", "get", "/app/x")).Output);
    }

    [Theory]
    [InlineData("get /app/x")]
    [InlineData("nop")]
    public async Task Command_NoNodeHasAQuorum_FailsAfterAskingEachOnce(string line)
    {
        await using ScriptedPeer first = CreatePartitionedNode();
        await using ScriptedPeer second = CreatePartitionedNode();

        CommandResult result = await CommandRun.OfAsync(["-a", $"{first.Uri}&ca={second.Address}", .. line.Split(' ')]);

        Assert.Equal((2, 2), (result.ExitCode, _refusals));
        Assert.Equal((1, 1), (first.Connections, second.Connections));
        Assert.DoesNotContain("outcome unknown", result.Error, StringComparison.Ordinal);
    }

    private ScriptedPeer CreatePartitionedNode() => new(connection => connection.AnswerAllAsync(Answer)) { IsOld = false };

    private Response Answer(Request request)
    {
        if (request.Verb == DoozerVerb.Status)
        {
            return new() { Value = new StatusReport { Joined = true }.ToByteString() };
        }

        Interlocked.Increment(ref _refusals);
        return new() { ErrCode = ServerError.Other, Reason = (int)DoozerErrorCode.Unavailable };
    }
}
