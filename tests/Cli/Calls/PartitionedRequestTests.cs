using System.Collections.Concurrent;
using Doozer.Cli.Calls;
using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Tests commands whose first nodes answer that they cannot reach a majority.</summary>
public sealed class PartitionedRequestTests
{
    private const string Outage = "no majority answers";

    private readonly ConcurrentQueue<GatewayHost> _refusals = [];
    private int _scriptedRefusals;

    [Theory]
    [InlineData("get /app/x", "old")]
    [InlineData("stat /app/x", "old")]
    [InlineData("ls /app", "old")]
    [InlineData("rev", "old")]
    [InlineData("put /app/x new", "new")]
    [InlineData("set --force /app/x -1 new", "new")]
    [InlineData("nop", "old")]
    public async Task Command_OnlyTheLastNodeHasAQuorum_SucceedsThere(string line, string value)
    {
        await using GatewayHost first = await StartPartitionedAsync();
        await using GatewayHost second = await StartPartitionedAsync();
        await using GatewayHost healthy = await GatewayHost.StartAsync();
        healthy.Store.Set("/app/x", "old");

        CommandResult result = await RunAsync(line, $"{first.Address}", $"{second.Address}", $"{healthy.Address}");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal([first, second], _refusals);
        Assert.Equal(value, healthy.Store.Current.GetEntry("/app/x")!.Text);
    }

    [Theory]
    [InlineData("get /app/x")]
    [InlineData("nop")]
    [InlineData("set --force /app/x -1 new")]
    public async Task Command_NoNodeHasAQuorum_FailsDefinitelyAfterAskingEachOnce(string line)
    {
        await using GatewayHost first = await StartPartitionedAsync();
        await using GatewayHost second = await StartPartitionedAsync();

        CommandResult result = await RunAsync(line, $"{first.Address}", $"{second.Address}", ScriptedPeer.DeadAddress());

        Assert.Equal(2, result.ExitCode);
        Assert.Equal([first, second], _refusals);
        Assert.Contains(Outage, result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("outcome unknown", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, 0, "x\n")]
    [InlineData(int.MaxValue, 2, "")]
    public async Task List_QuorumIsLostAfterItHasBegun_WaitsForTheOutageTimeout(int refusals, int exitCode, string output)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Store.Set("/app/x", "old");
        int reads = 0;
        host.Store.OnRead = (_, _) =>
        {
            // The first two reads return the revision and the directory's metadata.
            int refusal = Interlocked.Increment(ref reads) - 2;
            return refusal > 0 && refusal <= refusals ? throw new DoozerUnavailableException(Outage) : Task.CompletedTask;
        };

        CommandResult result = await RunAsync("ls /app", $"{host.Address}");

        Assert.Equal((exitCode, output), (result.ExitCode, result.Output));
        Assert.InRange(reads, 6, 100);
    }

    [Fact]
    public async Task PipelinedRequests_EachNodeRefusesOnlyTheFirst_FailAfterAskingEachNodeOnce()
    {
        // A request that began after the last refusal would rightly ask both nodes again.
        var allStarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using ScriptedPeer first = CreateNodeThatRefusesOnce(allStarted.Task);
        await using ScriptedPeer second = CreateNodeThatRefusesOnce();
        var console = new CliConsole(Stream.Null, Stream.Null, Stream.Null);
        using var session = new Session(DoozerUri.Parse($"{first.Uri}&ca={second.Address}"), console);

        Task<Response[]> requests = Task.WhenAll(Enumerable.Range(0, 20).Select(
            number => session.SendAsync(new() { Verb = DoozerVerb.Get, Path = $"/{number}" }, CancellationToken.None)));
        allStarted.SetResult();
        Response[] replies = await requests.WaitAsync(TestTimes.Hang);

        Assert.All(replies, reply => Assert.Equal(Outage, reply.ErrDetail));
        Assert.Equal(2, _scriptedRefusals);
    }

    [Fact]
    public async Task Write_NextNodeRestartsAfterReceivingIt_IsSentAgainUntilItsOutcomeIsKnown()
    {
        var answer = new TransactionAnswer { Succeeded = true, Revision = 8 };
        await using ScriptedPeer partitioned = CreateNodeThatRefusesOnce();
        await using var restarting = new ScriptedPeer(
            connection => ReceiveRequestAsync(connection),
            _ => Task.CompletedTask,
            _ => Task.CompletedTask,
            async connection => await connection.AnswerAsync(
                await ReceiveRequestAsync(connection), new() { Value = answer.ToByteString() }))
        {
            IsOld = false,
        };

        CommandResult result = await RunAsync("set --force /app/x -1 new", partitioned.Address, restarting.Address);

        Assert.Equal((0, "8\n", ""), (result.ExitCode, result.Output, result.Error));
        Assert.Equal(1, _scriptedRefusals);
    }

    private static async Task<Request> ReceiveRequestAsync(PeerConnection connection)
    {
        Request request = await connection.ReceiveAsync();
        while (request.Verb == DoozerVerb.Status)
        {
            await connection.AnswerAsync(request, new() { Value = new StatusReport { Joined = true }.ToByteString() });
            request = await connection.ReceiveAsync();
        }

        return request;
    }

    private ScriptedPeer CreateNodeThatRefusesOnce(Task? after = null) => new(async connection =>
    {
        Request request = await ReceiveRequestAsync(connection);
        await (after ?? Task.CompletedTask);
        Interlocked.Increment(ref _scriptedRefusals);
        await connection.AnswerAsync(
            request, new() { ErrCode = ServerError.Other, Reason = (int)DoozerErrorCode.Unavailable, ErrDetail = Outage });
        await connection.WaitForClientToLeaveAsync();
    })
    { IsOld = false };

    private static Task<CommandResult> RunAsync(string line, params string[] addresses) =>
        CommandRun.OfAsync(["-a", $"doozer:?ca={string.Join("&ca=", addresses)}", .. line.Split(' ')]);

    private async Task<GatewayHost> StartPartitionedAsync()
    {
        GatewayHost host = await GatewayHost.StartAsync();
        host.Store.OnRead = (_, _) =>
        {
            _refusals.Enqueue(host);
            throw new DoozerUnavailableException(Outage);
        };
        host.Store.OnWrite = _ =>
        {
            _refusals.Enqueue(host);
            return Task.FromResult<WriteReply?>(new(DoozerErrorCode.Unavailable, Outage, default, 0));
        };
        return host;
    }
}
