using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests what a joining node logs about addresses where no cluster responds, and that it retries forever.</summary>
public sealed class AttachTests : IDisposable
{
    private const string UnknownHost = "no-such-host.invalid:23046";

    private readonly SteppedTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly TcpListener _silent = Listen();
    private readonly TcpListener _garbage = Listen();
    private readonly TimedLog _log;

    public AttachTests()
    {
        _log = new(_time);
        _ = SendGarbageAsync(_garbage);
    }

    public void Dispose()
    {
        _stop.Dispose();
        _silent.Dispose();
        _garbage.Dispose();
    }

    [Fact]
    public async Task Attach_NoListener_LogsImmediatelyAndThenBacksOff()
    {
        var address = $"{RegisterCluster.NewAddress()}";
        await using var node = new RegisterNode(Joining(address), _log, _time);
        var starting = node.StartAsync(_stop.Token);
        while (_log.Lines.Count < 7)
        {
            _time.SetUtcNow(await _time.UntilSleepingAsync());
        }

        var times = _log.Lines.Select(line => line.At).ToList();
        var pauses = times.Zip(times.Skip(1), (one, next) => next - one).ToList();
        Assert.Equal(_time.Start, times[0]);
        Assert.All(_log.Lines, line => Assert.Equal(line.At >= _time.Start.AddSeconds(10), line.Level == LogLevel.Warning));
        Assert.True(pauses[0] >= TimeSpan.FromSeconds(2), $"the node logged again after {pauses[0]}");
        Assert.All(pauses.Skip(4), pause => Assert.True(pause.TotalSeconds >= 20, $"the node logged again after {pause}"));
        Assert.All(_log.Lines, line => Assert.Single(line.Text.Split('\n')));
        Assert.Contains("Waiting to join", FirstLine(), StringComparison.Ordinal);
        Assert.Contains($"joined at {address}.", FirstLine(), StringComparison.Ordinal);
        await CancelAsync(starting);
    }

    [Fact]
    public async Task Attach_GarbageAndUnknownHost_LogsTheProblemOfEach()
    {
        await using var node = new RegisterNode(Joining($"{_garbage.LocalEndpoint}", UnknownHost), _log, _time);
        var starting = node.StartAsync(_stop.Token);

        await _time.UntilSleepingAsync();

        Assert.Matches($"{_garbage.LocalEndpoint}: [^:]*not a membership register", FirstLine());
        Assert.Contains($"{UnknownHost}: ", FirstLine(), StringComparison.Ordinal);
        await CancelAsync(starting);
    }

    [Fact]
    public async Task Attach_SilentPort_LogsTheTimeout()
    {
        var options = Joining($"{_silent.LocalEndpoint}");
        await using var node = new RegisterNode(options, _log, _time);
        var starting = node.StartAsync(_stop.Token);
        using var accepted = await _silent.AcceptSocketAsync().WaitAsync(TestTimes.Hang);

        _time.Advance(options.CallTimeout);
        await _time.UntilSleepingAsync();

        Assert.Contains($"{_silent.LocalEndpoint}: no answer within", FirstLine(), StringComparison.Ordinal);
        await CancelAsync(starting);
    }

    [Fact]
    public async Task Attach_GarbageSilentPortAndUnknownHost_StillFindsTheCluster()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        var options = Joining($"{_garbage.LocalEndpoint}", $"{_silent.LocalEndpoint}", UnknownHost, cluster.Nodes[0].Address);
        RegisterTimeouts.UseShortTimeouts(options);
        await using var node = new RegisterNode(options);

        await node.StartAsync().WaitAsync(TestTimes.Hang);

        Assert.Equal(cluster.ClusterId, node.ClusterId);
    }

    [Fact]
    public async Task Attach_PeerIsAlsoWaiting_LogsItAndWaits()
    {
        var (firstOptions, secondOptions) = (Joining(), Joining());
        firstOptions.Attach.Add($"{secondOptions.ListenEndpoint}");
        secondOptions.Attach.Add($"{firstOptions.ListenEndpoint}");
        await using var first = new RegisterNode(firstOptions);
        await using var second = new RegisterNode(secondOptions, _log, _time);
        var starting = new[] { first.StartAsync(_stop.Token), second.StartAsync(_stop.Token) };

        await _time.UntilSleepingAsync();

        Assert.Contains("has not joined a cluster yet", FirstLine(), StringComparison.Ordinal);
        Assert.All(starting, task => Assert.False(task.IsCompleted));
        await CancelAsync(Task.WhenAll(starting));
    }

    private static async Task SendGarbageAsync(TcpListener listener)
    {
        // The loop exits when the listener is closed.
        while (true)
        {
            using var client = await listener.AcceptTcpClientAsync();
            var stream = client.GetStream();
            await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray());

            // The node must close first. Closing with its request unread would reset the connection and discard the reply.
            await stream.CopyToAsync(Stream.Null).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static RegisterNodeOptions Joining(params string[] attach)
    {
        var address = RegisterCluster.NewAddress();
        var options = new RegisterNodeOptions
        {
            Self = NodeId.Parse($"JOINING{address.Port}"),
            ClusterName = "test",
            ListenEndpoint = address,
        };
        Array.ForEach(attach, options.Attach.Add);
        return options.WithLongTimeouts();
    }

    private static TcpListener Listen()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener;
    }

    private string FirstLine() => _log.Lines.First().Text;

    private async Task CancelAsync(Task starting)
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
    }

    private sealed class TimedLog(TimeProvider time) : ILogger<RegisterNode>
    {
        public ConcurrentQueue<(string Text, DateTimeOffset At, LogLevel Level)> Lines { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue((formatter(state, exception), time.GetUtcNow(), logLevel));
    }
}
