using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class PeerQueueTests
{
    private const long Limit = 4 << 20;
    private const long Half = (Limit / 2) - 2048;
    private static readonly NodeId Greedy = NodeId.Parse("GREEDY");
    private readonly PeerQueue _queue = new(Limit);

    [Fact]
    public void Enter_OnePeerOverItsLimit_IsRefusedUntilTheQueueDrains()
    {
        var (share, bytes) = _queue.Enter(Greedy, Half);
        _queue.Enter(Greedy, Half);
        Assert.Throws<DoozerUnavailableException>(() => _queue.Enter(Greedy, Half));
        _queue.Enter(NodeId.Parse("OTHER"), Half);

        PeerQueue.Leave(share, bytes);
        _queue.Enter(Greedy, Half);
    }

    [Fact]
    public void Enter_WritesFillTheQueue_StillAdmitsProtocolMessages()
    {
        _queue.Enter(Greedy, Limit - 1024);

        Assert.Throws<DoozerUnavailableException>(() => _queue.Enter(Greedy, 1));
        Assert.Equal(1024, _queue.Enter(Greedy, 0).Bytes);
    }

    [Fact]
    public void Enter_UnboundedPeerNames_ShareTheLimitOfOnePeer()
    {
        _queue.Enter(Greedy, 0);
        var refused = 0;
        for (var i = 0; i < 3000; i++)
        {
            try
            {
                _queue.Enter(NodeId.Parse($"N{i}"), i < 1100 ? 0 : Half);
            }
            catch (DoozerUnavailableException)
            {
                refused++;
            }
        }

        Assert.Equal(1899, refused);
        _queue.Enter(Greedy, Half);
    }

    [Fact]
    public async Task RunAsync_TheRequestFails_ReleasesItsCapacity()
    {
        for (var i = 0; i < 3; i++)
        {
            await Assert.ThrowsAsync<IOException>(
                () => _queue.RunAsync<int>(Greedy, Limit - 2048, () => throw new IOException()));
        }
    }
}
