using System.Net;
using System.Net.Sockets;
using static Orleans.Doozer.Clustering.Tests.Entries;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Nodes whose clocks are an hour apart.</summary>
public sealed class ClockTests
{
    private static readonly DoozerTableOptions Options = RegisterTimeouts.LongProbes;

    [Fact]
    public async Task Joining_DeadSilosHeartbeatsAreAnHourAhead_StillMarksItDead()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var gone = await InsertAsync(cluster, "GONE", ClosedPort, DateTime.UtcNow.AddHours(1));
        var joining = await InsertAsync(cluster, "NODE0", TestPorts.Take(), DateTime.UtcNow, SiloStatus.Joining);
        var time = new SteppedTime();
        using var table = new DoozerMembershipTable(cluster.Nodes[0], new("NODE0", joining.SiloAddress), Options, time: time);
        await table.InitializeMembershipTableAsync(true, default);
        Assert.Equal(SiloStatus.Active, await StatusAsync(table, gone));

        await time.RunForAsync(Options.SilentAfter);

        Assert.Equal(SiloStatus.Dead, await StatusAsync(table, gone));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task Joining_OwnClockIsAnHourOff_MarksNoLiveSiloDead(int hours)
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        using var listening = new TcpListener(IPAddress.Loopback, 0);
        listening.Start();
        var alive = await InsertAsync(cluster, "ALIVE", ((IPEndPoint)listening.LocalEndpoint).Port, DateTime.UtcNow);
        var gone = await InsertAsync(cluster, "GONE", ClosedPort, DateTime.UtcNow.AddMinutes(-1));
        var joining = await InsertAsync(cluster, "NODE0", TestPorts.Take(), DateTime.UtcNow, SiloStatus.Joining);

        var time = new SteppedTime(TimeSpan.FromHours(hours));
        using var table = new DoozerMembershipTable(cluster.Nodes[0], new("NODE0", joining.SiloAddress), Options, time: time);
        await table.InitializeMembershipTableAsync(true, default);
        await time.RunForAsync(Options.SilentAfter);

        Assert.Equal(SiloStatus.Dead, await StatusAsync(table, gone));
        Assert.Equal(SiloStatus.Active, await StatusAsync(table, alive));
    }

    [Theory]
    [InlineData(SiloStatus.Active, 4, false)]
    [InlineData(SiloStatus.Active, 10, true)]
    [InlineData(SiloStatus.Joining, 10, false)]
    [InlineData(SiloStatus.Joining, 121, true)]
    public void SilentSilo_ConnectionTimesOut_IsDeadUnlessItMayStillBeJoining(SiloStatus status, int seconds, bool isDead)
    {
        var start = DateTimeOffset.UnixEpoch;
        var row = new MembershipRow("S", "1", (int)status, "A", "host", null, 0, 0, 0, start.UtcTicks, start.UtcTicks, null);
        var evidence = new FailureEvidence(Options.SilentAfter);
        for (var second = 0; second <= seconds; second++)
        {
            evidence.OnHeartbeats(TimeSpan.FromSeconds(second), [row], new Dictionary<string, long>());
            evidence.OnConnect(row.Silo, ConnectResult.Unreachable);
        }

        Assert.Equal(isDead, evidence.IsDead(row.Silo, start.AddSeconds(seconds)));
        evidence.OnConnect(row.Silo, ConnectResult.Refused);
        Assert.True(evidence.IsDead(row.Silo, start.AddSeconds(seconds)));
    }

    [Theory]
    [InlineData(SiloStatus.Active, 10, 1, true)]
    [InlineData(SiloStatus.Joining, 10, 1, false)]
    [InlineData(SiloStatus.Active, 1, 600, false)]
    public void Vote_AfterAnOutage_NeedsObservedSilenceOfAnActiveSilo(SiloStatus status, int steps, int seconds, bool isAdmitted)
    {
        var row = new MembershipRow("S", "1", (int)status, "A", "host", null, 0, 0, 0, 0, 0, null);
        var evidence = new FailureEvidence(Options.SilentAfter);
        evidence.OnOutage();
        Assert.False(evidence.AdmitsVote(row.Silo));

        for (var step = 0; step <= steps; step++)
        {
            evidence.OnHeartbeats(TimeSpan.FromSeconds(step * seconds), [row], new Dictionary<string, long>());
        }

        Assert.Equal(isAdmitted, evidence.AdmitsVote(row.Silo));
    }

    private static async Task<SiloStatus> StatusAsync(DoozerMembershipTable table, MembershipEntry silo) =>
        (await table.ReadAllAsync(default)).TryGet(silo.SiloAddress)!.Item1.Status;

    private static async Task<MembershipEntry> InsertAsync(
        RegisterCluster cluster, string name, int port, DateTime heartbeat, SiloStatus status = SiloStatus.Active)
    {
        using var table = new DoozerMembershipTable(cluster.Nodes[0]);
        var entry = Entry(name, port);
        (entry.Status, entry.StartTime, entry.IAmAliveTime) = (status, heartbeat, heartbeat);
        Assert.True(await table.InsertRowAsync(entry, (await table.ReadAllAsync(default)).Version.Next(), default));
        return entry;
    }
}
