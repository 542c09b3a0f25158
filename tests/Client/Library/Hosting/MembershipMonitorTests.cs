using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests when a silo stops because of its membership table.</summary>
public sealed class MembershipMonitorTests : IDisposable
{
    private static readonly ReadStatus Answer = new(DoozerErrorCode.None, null, new Revision(5), 7);
    private readonly FakeStore _store = FakeStore.Create().Store;
    private readonly VirtualTime _time = new();
    private readonly MembershipFiles _files = new("blue");
    private readonly Silo _silo = new();
    private readonly DoozerClient _client;
    private readonly MembershipMonitor _monitor;

    public MembershipMonitorTests()
    {
        // The monitor's own check does not proceed unless a test lets the store answer.
        _store.OnPosition = () => new TaskCompletionSource<ReadStatus>().Task;
        _client = _store.CreateClient(_time);
        _monitor = new(_client, _files, _silo, _time, NullLogger.Instance);
    }

    public void Dispose()
    {
        _monitor.Dispose();
        _client.Dispose();
    }

    [Theory]
    [InlineData(4, 4, true, false)]
    [InlineData(4, 9, true, false)]
    [InlineData(4, 3, true, true)]
    [InlineData(6, 4, true, true)]
    [InlineData(4, 9, false, true)]
    public void Read_AfterJoiningAtVersionFour_StopsTheSiloOnlyIfTheTableWentBack(long gossip, long read, bool hasRow, bool stops)
    {
        Write(SiloStatus.Active, 4);
        _silo.Version = gossip;

        Check(_monitor.GetKnownVersion(), read, hasRow);

        Assert.Equal(stops, _silo.Terminated.Task.IsCompleted);
    }

    [Fact]
    public void Read_OvertakenByAWrite_DoesNotStopTheSilo()
    {
        Write(SiloStatus.Joining, 3);
        var beforeJoining = _monitor.GetKnownVersion();
        Write(SiloStatus.Active, 4);
        var afterJoining = _monitor.GetKnownVersion();
        Write(SiloStatus.Active, 5);

        Check(beforeJoining, 2, hasRow: false);
        Check(afterJoining, 4, hasRow: true);

        Assert.False(_silo.Terminated.Task.IsCompleted);
    }

    [Fact]
    public void Read_OlderThanAnEarlierRead_StopsTheSilo()
    {
        Write(SiloStatus.Active, 4);
        var known = _monitor.GetKnownVersion();
        Check(known, 9, hasRow: true);
        Check(known, 5, hasRow: true);
        Assert.False(_silo.Terminated.Task.IsCompleted);

        Check(_monitor.GetKnownVersion(), 8, hasRow: true);

        Assert.True(_silo.Terminated.Task.IsCompleted);
    }

    [Fact]
    public void Row_OfAnotherSilo_NeverCountsAsItsOwn()
    {
        var other = SiloAddress.New(IPAddress.Loopback, 1, 2);
        _monitor.RecordWrite(new() { SiloAddress = other, Status = SiloStatus.Active }, 3);
        Assert.Null(_monitor.GetKnownVersion());
        Write(SiloStatus.Active, 4);

        _monitor.ReportMissingRow(4, other);
        Assert.False(_silo.Terminated.Task.IsCompleted);

        _monitor.Check(4, 4, [new(_files.Silo(other), default, new Revision(1))]);
        Assert.True(_silo.Terminated.Task.IsCompleted);
    }

    [Fact]
    public async Task Watch_OnlyTheRowIsGone_StopsTheSiloAfterLinearizableReads()
    {
        var reads = new ConcurrentQueue<DoozerRead>();
        _store.OnPosition = () => Task.FromResult(Answer);
        _store.OnGet = request =>
        {
            reads.Enqueue(request.Read);
            return new(Answer, request.Path == _files.Version ? new DoozerEntry(request.Path, "9"u8.ToArray(), new(5)) : null);
        };
        Write(SiloStatus.Active, 4);

        var reason = await _time.RunAsync(_silo.Terminated.Task);

        Assert.Contains("no longer has this silo's row", reason, StringComparison.Ordinal);
        Assert.All(reads, read => Assert.Equal(ReadConsistency.Linearizable, read.Consistency));
    }

    [Fact]
    public void Read_SiloHasBegunToStop_DoesNotTerminateIt()
    {
        using var stopping = new CancellationTokenSource();
        _silo.Stopping = stopping.Token;
        Write(SiloStatus.Active, 4);
        var known = _monitor.GetKnownVersion();

        stopping.Cancel();
        Check(known, 0, hasRow: false);

        Assert.False(_silo.Terminated.Task.IsCompleted);
    }

    [Fact]
    public async Task Store_RestoredDuringAnOutage_StopsTheSiloOnlyOnceItAnswers()
    {
        var outage = TimeSpan.FromMinutes(2);
        var start = _time.GetTimestamp();
        var unavailable = new ReadStatus(DoozerErrorCode.Unavailable, "no majority", default, 0);
        _store.OnPosition = () => Task.FromResult(_time.GetElapsedTime(start) < outage ? unavailable : Answer);
        _store.OnGet = request => new(Answer, new DoozerEntry(request.Path, Encoding.UTF8.GetBytes("2"), new Revision(5)));
        Write(SiloStatus.Active, 4);

        var reason = await _time.RunAsync(_silo.Terminated.Task);

        Assert.Contains("went back from version 4 to 2", reason, StringComparison.Ordinal);
        Assert.InRange(_time.GetElapsedTime(start), outage, outage + TimeSpan.FromSeconds(5));
    }

    private void Write(SiloStatus status, int version) =>
        _monitor.RecordWrite(new() { SiloAddress = _silo.Address, Status = status }, version);

    private void Check(long? known, long version, bool hasRow) =>
        _monitor.Check(known, version, hasRow ? [new(_files.Silo(_silo.Address), default, new Revision(1))] : []);

    private sealed class Silo : IMonitoredSilo
    {
        public TaskCompletionSource<string> Terminated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SiloAddress Address { get; } = SiloAddress.New(IPAddress.Loopback, 1, 1);

        public long Version { get; set; }

        public CancellationToken Stopping { get; set; }

        public void Terminate(string reason) => Terminated.SetResult(reason);
    }
}
