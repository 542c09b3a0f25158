using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Client.Tests;

public sealed class StallMonitorTests
{
    private static readonly TimeSpan Limit = StallMonitor.CallbackLimit;
    private readonly FakeTimeProvider _time = new();
    private readonly Channel<string> _log = Channel.CreateUnbounded<string>();
    private readonly StallMonitor _stalls;

    public StallMonitorTests() => _stalls = new(_time, problem => _log.Writer.TryWrite(problem));

    [Fact]
    public async Task Watch_TwoWaitsAreOverdue_ReportsOnceUntilBothEnd()
    {
        _stalls.Watch("quick", Limit).Dispose();
        var first = _stalls.Watch("slow", Limit);
        var second = _stalls.Watch("slow", Limit);

        _time.Advance(Limit * 3);

        Assert.Equal("slow", await _log.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang));
        first.Dispose();
        Assert.Equal("slow", _stalls.Describe());
        second.Dispose();
        Assert.Null(_stalls.Describe());
        Assert.False(_log.Reader.TryRead(out _));
    }

    [Fact]
    public void WatchAfter_LongWork_CountsFromItsCancellation()
    {
        using var stop = new CancellationTokenSource();
        using var watch = _stalls.WatchAfter("slow", Limit, stop.Token);
        _time.Advance(Limit * 3);
        stop.Cancel();
        Assert.Null(_stalls.Describe());

        _time.Advance(Limit);

        Assert.Equal("slow", _stalls.Describe());
    }

    [Fact]
    public void Describe_ManyStalls_NamesOnlyAFew()
    {
        for (var grain = 0; grain < 100; grain++)
        {
            _stalls.Watch($"{grain}", Limit);
        }

        _time.Advance(Limit);

        Assert.EndsWith("; and 95 more", _stalls.Describe(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lost_CallbackBlocks_IsReportedUntilItReturns()
    {
        using var resume = new ManualResetEventSlim();
        var held = new Validity(null, _time.GetTimestamp(), _time, stalls: _stalls).CreateChild(_time.GetTimestamp());
        held.Lost.Register(() => resume.Wait(TestTimes.Hang));
        var losing = held.LoseAsync();

        _time.Advance(Limit);

        Assert.Contains("Lost token", _stalls.Describe(), StringComparison.Ordinal);
        resume.Set();
        await losing;
        Assert.Null(_stalls.Describe());
    }
}
