using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests;

public sealed class RegisterConnectionTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _hang = new(TestTimes.Hang);
    private readonly CancellationTokenSource _caller = new();

    public RegisterConnectionTests() => _listener.Start();

    public void Dispose()
    {
        _listener.Dispose();
        _hang.Dispose();
        _caller.Dispose();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Call_CanceledDuringTheHandshake_LeavesTheConnectionToTheNextCall()
    {
        var identity = ClusterIdentity.FromSecret(ClusterSecret.Create());
        using var client = new RegisterClient(TestTimes.Hang, TestTimes.Hang, TimeProvider.System, identity);
        var first = CallAsync(client, "first", _caller.Token);
        using var socket = await _listener.AcceptSocketAsync(_hang.Token);

        await CancelAsync(first);
        await using var stream = (await Handshake.AsServerAsync(socket, identity, _hang.Token))!;

        var second = CallAsync(client, "second", _hang.Token);
        await ReplyAsync(stream, await ReceiveAsync(stream));
        Assert.Equal(new RejectedReply("second"), await second);
    }

    [Fact]
    public async Task Call_CanceledBeforeItsReply_KeepsTheConnectionAndDiscardsThatReply()
    {
        using var client = new RegisterClient(TestTimes.Hang, TestTimes.Hang, TimeProvider.System);
        var first = CallAsync(client, "first", _caller.Token);
        await using var stream = new NetworkStream(await _listener.AcceptSocketAsync(_hang.Token), ownsSocket: true);
        var request = await ReceiveAsync(stream);

        await CancelAsync(first);
        var second = CallAsync(client, "second", _hang.Token);
        await ReplyAsync(stream, request);

        await ReplyAsync(stream, await ReceiveAsync(stream));
        Assert.Equal(new RejectedReply("second"), await second);
    }

    private Task<RegisterReply> CallAsync(RegisterClient client, string cluster, CancellationToken cancellationToken) =>
        client.CallAsync($"{_listener.LocalEndpoint}", cluster, new ReadRequest(), cancellationToken);

    private async Task CancelAsync(Task call)
    {
        await _caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    private async Task<RequestFrame> ReceiveAsync(Stream stream) => Assert.IsType<RequestFrame>(
        await FrameStream.ReadAsync(stream, RegisterJson.Default.RequestFrame, TestTimes.Hang, _hang.Token));

    private Task ReplyAsync(Stream stream, RequestFrame request) =>
        FrameStream.WriteAsync(stream, new RejectedReply(request.ClusterId), RegisterJson.Default.RegisterReply, _hang.Token);
}
