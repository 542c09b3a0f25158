using Doozer.Cli.Calls;
using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Tests;

/// <summary>Tests which connection failures are final.</summary>
public sealed class OnDemandTransportTests
{
    [Fact]
    public async Task Connect_ProxyClosesDuringTheTlsHandshake_IsNotARejection()
    {
        await using var proxy = new ScriptedPeer(Close);
        var identity = new IdentitySettings { Secret = (await CommandRun.OfAsync("secret")).Output.Trim() }.Open();
        using CommandConnection transport = Create(DoozerUri.Parse(proxy.Uri) with { Identity = identity });

        for (int attempt = 0; attempt <= NotAdmittedException.MaxDisconnects; attempt++)
        {
            await Assert.ThrowsAsync<CannotConnectException>(() => transport.ConnectAsync([]));
        }

        Assert.False(transport.State.Refused.IsCompleted);
    }

    [Fact]
    public async Task Connect_NodeRestartsWhileTheOtherAddressIsForeign_Reconnects()
    {
        await using var own = new ScriptedPeer(Serve("own", 50), Close, Serve("own", 50)) { IsOld = false };
        await using var foreign = new ScriptedPeer(Serve("other", 7)) { IsOld = false };
        using CommandConnection transport = await ConnectAndDisconnectAsync(own, foreign);

        await Assert.ThrowsAsync<CannotConnectException>(() => transport.ConnectAsync([]));

        Assert.False(transport.State.Refused.IsCompleted);
        Assert.Equal("own", (await transport.ConnectAsync([])).Report.ClusterId);
    }

    [Fact]
    public async Task Connect_EveryAddressIsForeign_IsFinal()
    {
        await using var replaced = new ScriptedPeer(Serve("own", 50), Serve("other", 7)) { IsOld = false };
        await using var foreign = new ScriptedPeer(Serve("other", 7)) { IsOld = false };
        using CommandConnection transport = await ConnectAndDisconnectAsync(replaced, foreign);

        var error = await Assert.ThrowsAsync<CommandException>(() => transport.ConnectAsync([]));

        Assert.True(error.IsFinal);
        Assert.True(transport.State.Refused.IsCompleted);
    }

    [Fact]
    public async Task Self_OnlyNodeHasNotJoined_PrintsItsId()
    {
        await using var node = new ScriptedPeer(connection => connection.AnswerAllAsync(request => new Response
        {
            Value = request.Verb == DoozerVerb.Status
                ? new StatusReport { Joined = false, Waits = "start db2" }.ToByteString()
                : ByteString.CopyFromUtf8("NODE"),
        }))
        { IsOld = false, AnswersKeepAlives = false };

        CommandResult result = await CommandRun.OfAsync("-a", node.Uri, "self");

        Assert.Equal((0, "NODE", ""), (result.ExitCode, result.Output, result.Error));
    }

    private static CommandConnection Create(DoozerUri uri) =>
        new(uri, new(Stream.Null, Stream.Null, Stream.Null) { Time = new VirtualTime() });

    private static async Task<CommandConnection> ConnectAndDisconnectAsync(ScriptedPeer first, ScriptedPeer second)
    {
        CommandConnection transport = Create(DoozerUri.Parse($"{first.Uri}&ca={second.Address}"));
        (await transport.ConnectAsync([second.Address])).Wire.Dispose();
        return transport;
    }

    private static Task Close(PeerConnection connection) => Task.CompletedTask;

    private static Func<PeerConnection, Task> Serve(string cluster, long revision) => connection => connection.AnswerAllAsync(
        _ => new() { Value = new StatusReport { ClusterId = cluster, Revision = revision, Joined = true }.ToByteString() });
}
