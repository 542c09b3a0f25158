using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class ListWaitTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task List_WithAWait_SendsItOnlyIfTheRouteReportsFeatures(bool hasFeatures)
    {
        ReadCall? received = null;
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(Answer)) { IsOld = false };
        var port = System.Net.IPEndPoint.Parse(peer.Address).Port;
        var wire = await WireConnection.OpenAsync(new ServerAddress("127.0.0.1", port), default);
        using var channel = new TcpChannel(wire, new() { FrameBytes = 1000, SupportsAdd = hasFeatures }, null);

        await channel.List(new("/lock/a", DoozerRead.Local, null, 1, "2") { WaitMs = 500 }, default).WaitAsync(TestTimes.Hang);

        Assert.Equal(hasFeatures, received!.HasWaitMs);

        Response Answer(Orleans.Doozer.Protocol.Request request)
        {
            received = ReadCall.Parser.ParseFrom(request.Value);
            return new();
        }
    }
}
