using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using static Orleans.Doozer.Clustering.Tests.Entries;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>A silo's heartbeats and votes after the register has lost and regained its majority.</summary>
public sealed class RegisterOutageTests : IAsyncLifetime, IDisposable
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow.AddMinutes(1));
    private readonly TcpListener _suspectPort = new(IPAddress.Loopback, 0);
    private readonly SiloAddress _self = Address();
    private RegisterCluster _cluster = null!;
    private DoozerMembershipTable _table = null!;
    private SiloAddress _suspect = null!;
    private int _refreshes;

    public async Task InitializeAsync()
    {
        _suspectPort.Start();
        _cluster = await RegisterCluster.StartAsync(2);
        _table = new(_cluster.Nodes[0], new("NODE0", _self), RegisterTimeouts.LongProbes, time: _time)
        {
            RefreshMembership = _ => Task.FromResult(++_refreshes),
        };
        _suspect = await InsertAsync(((IPEndPoint)_suspectPort.LocalEndpoint).Port);
    }

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    public void Dispose()
    {
        _table.Dispose();
        _suspectPort.Dispose();
    }

    [Fact]
    public async Task Vote_NoOutage_IsRecorded() => Assert.True(await VoteAsync(_suspect));

    [Theory]
    [InlineData(SiloStatus.Active)]
    [InlineData(SiloStatus.Dead)]
    public async Task Vote_SuspectSendsHeartbeats_IsDiscardedUntilNoOldVoteCanRemain(SiloStatus status)
    {
        await LoseAndRegainMajorityAsync();
        Assert.False(await VoteAsync(_suspect, status));

        await SendHeartbeatsAsync(65, _suspect);
        Assert.False(await VoteAsync(_suspect, status));

        await SendHeartbeatsAsync(10, _suspect);
        Assert.True(await VoteAsync(_suspect, status));
    }

    [Fact]
    public async Task Vote_SuspectHangs_NeedsSilenceSinceTheLastOutage()
    {
        for (var outage = 0; outage < 2; outage++)
        {
            await LoseAndRegainMajorityAsync();
            await SendHeartbeatsAsync(5, _self);
            Assert.False(await VoteAsync(_suspect));
        }

        await SendHeartbeatsAsync(1, _self);
        Assert.True(await VoteAsync(_suspect));
    }

    [Fact]
    public async Task Vote_PortRefusesConnections_IsRecordedImmediately()
    {
        var killed = await InsertAsync(ClosedPort);
        await LoseAndRegainMajorityAsync();

        Assert.True(await VoteAsync(killed));
    }

    [Fact]
    public async Task Kill_AfterAnOutage_NeedsNoEvidence()
    {
        await LoseAndRegainMajorityAsync();

        Assert.True(await UpdateAsync(_suspect, SiloStatus.Dead, suspicions: 1));
    }

    [Fact]
    public async Task Heartbeat_MajorityReturns_RefreshesTheMembershipOnce()
    {
        await SendHeartbeatsAsync(1, _self);
        await LoseAndRegainMajorityAsync();
        Assert.Equal(0, _refreshes);

        await SendHeartbeatsAsync(3, _self);

        Assert.Equal(1, _refreshes);
    }

    [Fact]
    public async Task Heartbeat_RowIsRemoved_IsForgotten()
    {
        var staying = await InsertAsync(ClosedPort);
        await SendHeartbeatsAsync(1, staying);
        await SendHeartbeatsAsync(1, _suspect);
        Assert.True(await VoteAsync(_suspect));

        await _table.CleanupDefunctSiloEntriesAsync(DateTimeOffset.MaxValue, default);

        Assert.Equal([staying.ToParsableString()], (await _cluster.Nodes[0].ReadAliveAsync()).Keys);
    }

    // The heartbeats must not throw, because Orleans would then back off.
    private async Task LoseAndRegainMajorityAsync()
    {
        await _cluster.StopAsync(1);
        await SendHeartbeatsAsync(1, _self);
        _time.Advance(TimeSpan.FromSeconds(30));
        await _cluster.StartNodeAsync(1);
    }

    private async Task SendHeartbeatsAsync(int seconds, SiloAddress silo)
    {
        for (var second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await _table.UpdateIAmAliveAsync(new() { SiloAddress = silo, IAmAliveTime = _time.GetUtcNow().UtcDateTime }, default);
        }
    }

    private async Task<SiloAddress> InsertAsync(int port)
    {
        var entry = Entry($"SILO{port}", port);
        entry.Status = SiloStatus.Active;
        Assert.True(await _table.InsertRowAsync(entry, (await _table.ReadAllAsync(default)).Version.Next(), default));
        return entry.SiloAddress;
    }

    private Task<bool> VoteAsync(SiloAddress silo, SiloStatus status = SiloStatus.Dead) =>
        UpdateAsync(silo, status, suspicions: status == SiloStatus.Dead ? 2 : 1);

    private async Task<bool> UpdateAsync(SiloAddress silo, SiloStatus status, int suspicions)
    {
        var data = await _table.ReadAllAsync(default);
        var (entry, etag) = data.TryGet(silo)!;
        entry.Status = status;
        entry.SuspectTimes = [.. Enumerable.Repeat(Tuple.Create(_self, _time.GetUtcNow().UtcDateTime), suspicions)];
        return await _table.UpdateRowAsync(entry, etag, data.Version.Next(), default);
    }
}
