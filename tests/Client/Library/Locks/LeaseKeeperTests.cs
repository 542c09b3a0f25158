using Google.Protobuf;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>
/// The keeper has no virtual clock, so these tests backdate confirmations by hours. They accept repeated heartbeats, because a
/// call can time out on a busy machine.
/// </summary>
public sealed class LeaseKeeperTests : LockTest, IDisposable
{
    private const string Missing = "/missing";
    private static readonly TimeProvider Clock = TimeProvider.System;
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);
    private readonly TaskCompletionSource _start = new();
    private readonly HeartbeatNode _node;
    private readonly LeaseKeeper _keeper;
    private volatile bool _isClosed;

    public LeaseKeeperTests()
    {
        _node = new(Store);
        var cluster = new NodeInfo(HeartbeatNode.Cluster, "", "", null, []);
        var ports = new ClientPorts(DoozerUri.Parse($"doozer:?ca={_node.Address}"), () => cluster);

        // The keeper's first round waits here until the test has added its heartbeats.
        _keeper = new(new(ports, Store.Store), () => _start.Task.Wait(TestTimes.Hang) && _isClosed);
        Store.Keeper = _keeper;
    }

    private static long LongAgo => Clock.GetTimestamp() - (8 * 3600 * Clock.TimestampFrequency);

    private IEnumerable<string> Received => _node.Received.Where(path => path != Missing).Distinct();

    public void Dispose()
    {
        _keeper.Dispose();
        _start.TrySetResult();
        _node.Dispose();
    }

    [Fact]
    public async Task Round_MoreThanOneBatchIsOverdue_ConfirmsAllWithTheRenewalsFirst()
    {
        Heartbeat[] heartbeats = [.. Enumerable.Range(0, 70).Select(index => AddOwnership($"/{index}", LongAgo)), AddRenewal()];

        await CompleteRoundAsync();

        Assert.Equal(new LeaseId(1).Path, Received.First());
        Assert.All(heartbeats, heartbeat => Assert.True(heartbeat.Validity.Age < Interval));
        Assert.DoesNotContain(heartbeats, heartbeat => heartbeat.Validity.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Round_HeartbeatsAreFreshRemovedOrLost_SkipsThem()
    {
        AddOwnership("/fresh", Clock.GetTimestamp());
        _keeper.Remove(AddOwnership("/removed", LongAgo));
        await AddOwnership("/lost", LongAgo).Validity.LoseAsync();

        await CompleteRoundAsync();

        Assert.Empty(Received);
    }

    [Fact]
    public async Task Round_IsAnswered_CountsFromTheRequest()
    {
        var renewal = AddRenewal();
        var received = 0L;
        OnRenewal(() => received = Clock.GetTimestamp());

        await CompleteRoundAsync();

        Assert.True(Clock.GetElapsedTime(received) <= renewal.Validity.Age);
    }

    [Fact]
    public async Task Round_LastLeaseIsGone_LosesItAndDisconnects()
    {
        var renewal = AddRenewal();
        Files.Delete(new LeaseId(1).Path);

        _start.SetResult();

        await UntilCanceledAsync(renewal.Validity.Lost);
        await _node.UntilDisconnectedAsync();
        Assert.Null(_keeper.Problem);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Round_ResponseIsAnErrorOrMalformed_ReportsItAndRetriesWithoutAVerdict(bool isMalformed)
    {
        var renewal = AddRenewal();
        var retried = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _node.Override = _ =>
        {
            if (_node.Received.Count > 1)
            {
                retried.TrySetResult(_keeper.Problem);
            }

            return isMalformed ? new() { Value = ByteString.CopyFrom(0xff) } : new() { ErrCode = 127 };
        };

        _start.SetResult();

        Assert.NotNull(await retried.Task.WaitAsync(TestTimes.Hang));
        await _node.UntilDisconnectedAsync();
        Assert.True(renewal.Validity.Age > Interval);
        _node.Override = _ => null;
        await CompleteRoundAsync();
        Assert.True(renewal.Validity.Age < Interval);
    }

    [Fact]
    public async Task Add_DuringARound_IsSentInTheNext()
    {
        AddRenewal();
        var late = new Heartbeat.Ownership(Missing, new(1), new(Ttl, LongAgo, Clock), Interval);
        OnRenewal(() => _keeper.Add(late));

        _start.SetResult();

        await UntilCanceledAsync(late.Validity.Lost);
    }

    [Fact]
    public async Task Round_ClientIsClosed_DisconnectsWithoutSending()
    {
        AddOwnership("/fresh", Clock.GetTimestamp());
        await CompleteRoundAsync();

        _isClosed = true;
        AddRenewal();

        await _node.UntilDisconnectedAsync();
        Assert.Empty(Received);
    }

    [Fact]
    public async Task Dispose_BetweenRounds_Disconnects()
    {
        AddRenewal();
        await CompleteRoundAsync();

        _keeper.Dispose();

        await _node.UntilDisconnectedAsync();
    }

    [Fact]
    public async Task Dispose_DuringARound_DisconnectsAfterIt()
    {
        var disposed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        AddRenewal();
        OnRenewal(() =>
        {
            _keeper.Dispose();
            disposed.TrySetResult();
        });

        _start.SetResult();

        await disposed.Task.WaitAsync(TestTimes.Hang);
        await _node.UntilDisconnectedAsync();
    }

    [Fact]
    public async Task LeaseAndLock_TheirOwnRequestsStall_AreKeptUntilReleased()
    {
        Store.Renewals.Hold();
        Store.Reads.Hold();
        await using var lease = new Lease(Store, new(1), Files.Set(new LeaseId(1).Path), Ttl, LongAgo, Clock);
        await using var held = new LockOwnership(Store, "/held", Files.Set("/held"), lease, LongAgo, Clock);
        await new LockOwnership(Store, "/released", Files.Set("/released"), lease, LongAgo, Clock).DisposeAsync();

        await CompleteRoundAsync();

        Assert.Equal([lease.Id.Path, "/held"], Received);
    }

    [Fact]
    public async Task Lease_HasAnotherClockOrNoLocalExpiry_HasNoKeeper()
    {
        await using var simulated = await GrantAsync(Ttl);
        await using var announcement = await Lease.AcquireAsync(Store, Ttl, "", Clock, default, expiresLocally: false);

        Assert.Null(simulated.Keeper);
        Assert.Null(announcement.Keeper);
    }

    private void OnRenewal(Action action) => _node.Override = path =>
    {
        if (LeaseId.TryParsePath(path, out _))
        {
            action();
        }

        return null;
    };

    private Heartbeat AddRenewal()
    {
        Files.Set(new LeaseId(1).Path);
        return Add(new Heartbeat.Renewal(new(1), new(Ttl, LongAgo, Clock), Interval));
    }

    private Heartbeat AddOwnership(string path, long confirmed) =>
        Add(new Heartbeat.Ownership(path, Files.Set(path), new(Ttl, confirmed, Clock), Interval));

    private Heartbeat Add(Heartbeat heartbeat)
    {
        _keeper.Add(heartbeat);
        return heartbeat;
    }

    /// <summary>Loses two locks in sequence. The second loss proves that the round of the first one is complete.</summary>
    private async Task CompleteRoundAsync()
    {
        _start.TrySetResult();
        for (var i = 0; i < 2; i++)
        {
            var probe = Add(new Heartbeat.Ownership(Missing, new(1), new(Ttl, LongAgo, Clock), Interval));
            await UntilCanceledAsync(probe.Validity.Lost);
        }
    }
}
