using System.Collections.Concurrent;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;

namespace Doozer.Cli.Tests;

/// <summary>Tests commands whose first nodes answer that they cannot reach a majority.</summary>
public sealed class PartitionedRequestTests
{
    private const string Outage = "no majority answers";

    private readonly ConcurrentQueue<GatewayHost> _refusals = [];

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
