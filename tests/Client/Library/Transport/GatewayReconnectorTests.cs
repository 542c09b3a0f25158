using System.Net;

namespace Orleans.Doozer.Client.Tests;

public sealed class GatewayReconnectorTests
{
    private static readonly IPEndPoint Gateway = new(IPAddress.Loopback, 1);
    private readonly VirtualTime _time = new();
    private int _attempts;

    [Theory]
    [InlineData(true, 1, 1)]
    [InlineData(true, 5, 2)]
    [InlineData(false, 1, GatewayReconnector.MaxAttempts)]
    public void Gateway_Closed_IsReconnectedAtOnceAndThenAfterPauses(bool accepts, int closes, int attempts)
    {
        using var reconnector = Create(accepts);
        for (var i = 0; i < closes; i++)
        {
            reconnector.OnClosed(Gateway);
        }

        Assert.Equal(1, _attempts);
        PassMinutes();
        Assert.Equal(attempts, _attempts);

        reconnector.OnClosed(Gateway);
        Assert.Equal(attempts + 1, _attempts);
    }

    [Fact]
    public void Reconnector_Disposed_MakesNoFurtherAttempt()
    {
        var reconnector = Create(accepts: false);
        reconnector.OnClosed(Gateway);

        reconnector.Dispose();
        PassMinutes();

        Assert.Equal(1, _attempts);
    }

    private GatewayReconnector Create(bool accepts) => new(
        _ =>
        {
            _attempts++;
            return Task.FromResult(accepts);
        },
        _time);

    private void PassMinutes()
    {
        for (var i = 0; i < 300; i++)
        {
            _time.Advance(GatewayReconnector.FirstPause);
        }
    }
}
