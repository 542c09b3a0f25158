using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>A gateway that listens before its node has a store.</summary>
public sealed class NodeStartupTests
{
    private readonly SingleNodeStore _store = new();
    private readonly NodeStartup _startup;

    public NodeStartupTests() => _startup = new(() => _store.Status with { HasJoined = false }, "start db2");

    [Fact]
    public async Task Requests_NoStoreYet_AnswerStatusAndRefuseTheRest()
    {
        await using var host = await StartAsync();
        await using var client = await host.ConnectAsync();

        var report = StatusReport.Parser.ParseFrom((await client.CallAsync(Ask(DoozerVerb.Status))).Value);
        Assert.Equal((SingleNodeStore.SelfId, false), (report.Node, report.Joined));
        Assert.Equal(SingleNodeStore.SelfId, (await client.CallAsync(Ask(DoozerVerb.Self))).Value.ToStringUtf8());
        var refusal = await client.CallAsync(Ask(DoozerVerb.Route, value: ""));
        Assert.Equal((int)DoozerErrorCode.Unavailable, refusal.Reason);
        Assert.Contains("it waits: start db2", refusal.ErrDetail, StringComparison.Ordinal);

        // Clients of the original protocol try another node only if the connection closes.
        await client.SendAsync(Ask(DoozerVerb.Get, "/f"));
        Assert.Null(await client.TryReceiveAsync());
    }

    [Fact]
    public async Task Status_NoStoreYet_RequiresTheSecret()
    {
        await using var host = await StartAsync(options => (options.ReadWriteSecret, options.ReadOnlySecret) = ("rw", "ro"));
        await using var client = await host.ConnectAsync();

        Assert.Equal((int)DoozerErrorCode.AccessDenied, (await client.CallAsync(Ask(DoozerVerb.Status))).Reason);
    }

    [Fact]
    public async Task Complete_ClientConnected_ClosesItsConnectionAndServesNewOnes()
    {
        var revision = _store.Set("/f", "value");
        await using var host = await StartAsync();
        await using var early = await host.ConnectAsync();
        await early.CallAsync(Ask(DoozerVerb.Status));

        _startup.Complete(_store);

        Assert.Null(await early.TryReceiveAsync());
        await using var late = await host.ConnectAsync();
        Assert.Equal(revision, (await late.CallAsync(Ask(DoozerVerb.Get, "/f"))).Rev);
    }

    private Task<GatewayHost> StartAsync(Action<DoozerGatewayOptions>? configure = null) => GatewayHost.StartAsync(
        configure, services: services => services.AddSingleton(provider => new DoozerConnectionHandler(_startup, provider)));
}
