using Microsoft.Extensions.Logging;
using Orleans.Messaging;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests an application that starts before its cluster.</summary>
public sealed class ConnectionTests
{
    private readonly VirtualTime _time = new();
    private readonly TaskCompletionSource _opened = new();
    private readonly ClusterConnection _connection;
    private readonly FakeStore _store;
    private readonly DoozerClient _client;

    public ConnectionTests()
    {
        (var grains, _store) = FakeStore.Create();
        _store.IsConnected = false;
        _connection = new(_opened.Task);
        _client = new(() => grains, null, _connection, _time);
    }

    [Fact]
    public async Task Calls_BeforeTheClientIsConnected_WaitForItAndAreServed()
    {
        var read = _client.GetAsync("/f");
        var write = _client.NopAsync();
        Assert.Empty(_store.RouteChannels);

        _store.IsConnected = true;
        _opened.SetResult();

        Assert.NotNull(await read.WaitAsync(TestTimes.Hang));
        Assert.Equal(new Revision(1), await write.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Call_NoConnectionBeforeTheTimeout_ReportsTheCause()
    {
        _connection.Problem = "nobody answers at db1:8046";
        var write = _client.NopAsync();
        _time.Advance(new DoozerClientOptions().RequestTimeout - TimeSpan.FromTicks(1));
        Assert.False(write.IsCompleted);

        _time.Advance(TimeSpan.FromTicks(1));

        var error = await Assert.ThrowsAsync<DoozerUnavailableException>(() => write.WaitAsync(TestTimes.Hang));
        Assert.Contains("nobody answers at db1:8046", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Starting twelve processes at once on two processors takes longer than the request timeout.</summary>
    [Fact]
    public async Task Call_FirstConnectionMakesProgress_RestartsTheTimeoutAfterEachStep()
    {
        var almost = new DoozerClientOptions().RequestTimeout - TimeSpan.FromSeconds(1);
        var read = _client.GetAsync("/f");
        foreach (var step in Enum.GetValues<ConnectionStep>().Skip(1))
        {
            _time.Advance(almost);
            _connection.Progress.Advance(step, _time.GetTimestamp());
        }

        _time.Advance(almost);
        Assert.False(read.IsCompleted);
        _store.IsConnected = true;
        _opened.SetResult();
        Assert.NotNull(await read.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Call_ProcessIsStarvedOfCpu_ExtendsTheTimeout()
    {
        var limit = new DoozerClientOptions().RequestTimeout;
        var write = _client.NopAsync();
        _connection.Progress.RecordStall(limit);
        _time.Advance(limit);
        Assert.False(write.IsCompleted);

        // The write and its request for a log position each wait once for the timeout and once for the extension.
        await _time.PassAsync(limit, 4);

        // The message reports the elapsed time, not the timeout.
        var error = await Assert.ThrowsAsync<DoozerUnavailableException>(() => write.WaitAsync(TestTimes.Hang));
        Assert.Contains("did not answer within 30 s", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Call_SameStepRepeats_DoesNotCountAsProgress()
    {
        var write = _client.NopAsync();
        _connection.Progress.Advance(ConnectionStep.Found, _time.GetTimestamp());
        for (var second = 0; second < 15; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            _connection.Progress.Advance(ConnectionStep.Found, _time.GetTimestamp());
        }

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => write.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task TryAcquireLock_NoConnection_FailsPromptly()
    {
        var acquiring = _client.TryAcquireLockAsync("l", TimeSpan.FromSeconds(1));
        _time.Advance(TimeSpan.FromSeconds(3));
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => acquiring.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Connect_ClusterIsUnreachable_RetriesAndLogsTheAddressesPeriodically()
    {
        var log = new Lines();
        var retry = new ConnectionRetry(_connection, new Gateways(), log, _time);

        for (var elapsed = TimeSpan.Zero; elapsed < TimeSpan.FromSeconds(20); elapsed += ConnectionRetry.RetryDelay)
        {
            var again = retry.ShouldRetryConnectionAttempt(new IOException("refused"), CancellationToken.None);
            Assert.False(again.IsCompleted);
            _time.Advance(ConnectionRetry.RetryDelay);
            Assert.True(await again.WaitAsync(TestTimes.Hang));
        }

        Assert.Equal(2, log.Written.Count);
        Assert.All(log.Written, line => Assert.Contains("doozer:?ca=db1", line, StringComparison.Ordinal));
        Assert.Contains("doozer:?ca=db1", _connection.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connect_OnlyAMinorityRuns_BlamesNoAddress()
    {
        var log = new Lines();

        var again = new ConnectionRetry(_connection, new Gateways(), log, _time).ShouldRetryConnectionAttempt(new NodeNotReadyException("it waits"), CancellationToken.None);
        _time.Advance(ConnectionRetry.RetryDelay);

        Assert.True(await again.WaitAsync(TestTimes.Hang));
        Assert.Contains("db1. Start the nodes that are down; ", Assert.Single(log.Written), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connect_MachineIsOverloaded_ReportsTheLoad()
    {
        var log = new Lines();
        _connection.Progress.RecordStall(TimeSpan.FromSeconds(7));

        var again = new ConnectionRetry(_connection, new Gateways(), log, _time).ShouldRetryConnectionAttempt(new IOException("no answer"), CancellationToken.None);
        _time.Advance(ConnectionRetry.RetryDelay);

        Assert.True(await again.WaitAsync(TestTimes.Hang));
        Assert.Contains(" 7 s for CPU", Assert.Single(log.Written), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connect_StartIsCancelled_Stops()
    {
        using var cancel = new CancellationTokenSource();
        var retry = new ConnectionRetry(_connection, new Gateways(), new Lines(), _time);
        var again = retry.ShouldRetryConnectionAttempt(new IOException("refused"), cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => again.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Connect_InvalidConfiguration_FailsImmediately()
    {
        var retry = new ConnectionRetry(_connection, new Gateways(), new Lines(), _time);
        var mistake = new OrleansConfigurationException("the cluster has another name");
        Assert.False(await retry.ShouldRetryConnectionAttempt(mistake, CancellationToken.None).WaitAsync(TestTimes.Hang));
    }

    private sealed class Gateways : IGatewayListProvider
    {
        public TimeSpan MaxStaleness => default;

        [Obsolete("Orleans no longer asks.")]
        public bool IsUpdatable => true;

        public Task InitializeGatewayListProvider() => Task.CompletedTask;

        public Task<IList<Uri>> GetGateways() => throw new NotSupportedException();

        public override string ToString() => "doozer:?ca=db1";
    }

    private sealed class Lines : ILogger<ConnectionRetry>
    {
        public List<string> Written { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Written.Add(formatter(state, exception));
    }
}
