using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests the client when calls fail, are lost or return a transient error.</summary>
public sealed class DoozerClientTests
{
    private const int LastAttempt = 3;
    private static readonly TimeSpan Limit = TimeSpan.FromDays(1);
    private static readonly DoozerClientOptions Defaults = new();
    private readonly IGrainFactory _grains;
    private readonly FakeStore _store;
    private readonly VirtualTime _time = new();
    private readonly DoozerClient _client;

    public DoozerClientTests()
    {
        (_grains, _store) = FakeStore.Create();
        _client = _store.CreateClient(_time, new() { RequestTimeout = Limit });
    }

    [Fact]
    public async Task Write_CallsAreLost_RetriesTheSameRequestUntilAnswered()
    {
        _store.OnWrite = attempt => attempt switch
        {
            0 => throw new TimeoutException("lost"),
            1 => Task.FromException<WriteReply>(new InvalidOperationException("the gateway failed")),
            2 => new TaskCompletionSource<WriteReply>().Task,
            _ => Reply(DoozerErrorCode.None, 9),
        };
        var started = _time.GetTimestamp();
        var write = _client.SetAsync("/f", default, Revision.Clobber);
        Assert.Equal(new Revision(9), await _time.RunAsync(write, ExpireSilence(attempt: 3, periods: 4)));

        // The silence timeout doubles with each attempt, and only the third attempt is unanswered.
        Assert.True(_time.GetElapsedTime(started) >= 4 * Defaults.SilenceTimeout);
        Assert.Equal(4, _store.Writes.Count);
        var id = Assert.Single(_store.Writes.Select(request => request.Id).Distinct());
        Assert.Equal(7, id.Since);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Read_SilosLackTheStore_FindsOneThatHasItOrFailsFastWithTheRemedy(bool lastHasIt)
    {
        var asked = 0;
        var answer = _store.OnGet;
        _store.OnGet = request => ++asked == new DoozerClientOptions().FrontDoors && lastHasIt ? answer(request) : throw new StoreMissingException("call AddDoozer");

        var read = _time.RunAsync(_client.GetAsync("/f"));

        if (lastHasIt)
        {
            Assert.NotNull(await read);
        }
        else
        {
            Assert.Equal(("call AddDoozer", DoozerErrorCode.Other), await Assert.ThrowsAsync<DoozerException>(() => read) is var error ? (error.Message, error.Code) : default);
        }

        Assert.Equal(new DoozerClientOptions().FrontDoors, asked);
    }

    [Fact]
    public async Task Write_TwoRequests_HaveDifferentIds()
    {
        await _client.NopAsync();
        await _client.NopAsync();
        Assert.Equal([1L, 2L], _store.Writes.Select(request => request.Id.Sequence));
        Assert.Single(_store.Writes.Select(request => request.Id.Client).Distinct());
    }

    [Fact]
    public async Task Write_NeverAnswered_OutcomeUnknown()
    {
        _store.OnWrite = _ => new TaskCompletionSource<WriteReply>().Task;
        var started = _time.GetTimestamp();

        var write = _store.CreateClient(_time).NopAsync();

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => _time.RunAsync(write, expires: _ => true));
        Assert.Equal(Defaults.RequestTimeout, _time.GetElapsedTime(started));
    }

    [Fact]
    public async Task Write_AlwaysUnavailable_NothingWasChanged()
    {
        _store.OnWrite = attempt => AtTheLimit(attempt, Reply(DoozerErrorCode.Unavailable, 0));
        var error = await Assert.ThrowsAsync<DoozerUnavailableException>(() => _time.RunAsync(_client.NopAsync()));
        Assert.Contains("nothing was changed", error.Message, StringComparison.Ordinal);
        Assert.Equal(LastAttempt + 1, _store.Writes.Count);
    }

    [Fact]
    public async Task Write_LostThenUnavailable_OutcomeUnknown()
    {
        // The lost attempt may have been applied, regardless of the later replies.
        _store.OnWrite = attempt => attempt == 0 ? throw new TimeoutException("lost") : AtTheLimit(attempt, Reply(DoozerErrorCode.Unavailable, 0));
        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => _time.RunAsync(_client.NopAsync()));
    }

    [Fact]
    public async Task Write_NodeDoesNotKnowThenUnavailable_OutcomeUnknown()
    {
        _store.OnWrite = attempt =>
            AtTheLimit(attempt, Reply(attempt == 0 ? DoozerErrorCode.OutcomeUnknown : DoozerErrorCode.Unavailable, 0));

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => _time.RunAsync(_client.NopAsync()));
        Assert.Equal(LastAttempt + 1, _store.Writes.Count);
    }

    [Fact]
    public async Task Write_LostThenNotSent_OutcomeUnknown()
    {
        var notSent = Task.FromException<WriteReply>(new NotSentException("no connection"));
        _store.OnWrite = attempt => attempt == 0 ? throw new TimeoutException("lost") : AtTheLimit(attempt, notSent);

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => _time.RunAsync(_client.NopAsync()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Write_LostThenTheConnectionIsClosedOrRefused_OutcomeUnknown(bool isClosed)
    {
        Action<string> end = isClosed ? _client.Connection.Close : _client.Connection.Refuse;
        _store.OnWrite = _ =>
        {
            end("scripted");
            throw new TimeoutException("lost");
        };

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => _time.RunAsync(_client.NopAsync()));
    }

    [Theory]
    [InlineData(DoozerErrorCode.LimitExceeded)]
    [InlineData(DoozerErrorCode.AccessDenied)]
    [InlineData(DoozerErrorCode.UnknownVerb)]
    [InlineData(DoozerErrorCode.ReadOnly)]
    public async Task Write_LostThenRejectedByANode_RetriesUntilTheOutcomeIsKnown(DoozerErrorCode rejection)
    {
        _store.OnWrite = attempt => attempt switch
        {
            0 => throw new TimeoutException("lost"),
            1 => Reply(rejection, 0),
            _ => Reply(DoozerErrorCode.None, 3),
        };
        Assert.Equal(new Revision(3), await _time.RunAsync(_client.NopAsync()));
    }

    [Fact]
    public async Task Write_LostThenFullThenUnanswered_NamesTheFullStore()
    {
        var full = new WriteReply(DoozerErrorCode.LimitExceeded, "the store is full", default, 8);
        var lost = Task.FromException<WriteReply>(new TimeoutException("lost"));
        _store.OnWrite = attempt => attempt == 1 ? Task.FromResult(full) : AtTheLimit(attempt, lost);

        var error = await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() => _time.RunAsync(_client.NopAsync()));

        Assert.Contains("the store is full", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_Overloaded_FailsImmediately()
    {
        _store.OnWrite = _ => Reply(DoozerErrorCode.LimitExceeded, 0);
        var error = await Assert.ThrowsAsync<DoozerException>(() => _client.NopAsync());
        Assert.Equal(DoozerErrorCode.LimitExceeded, error.Code);
        Assert.Single(_store.Writes);
    }

    [Fact]
    public async Task Write_Cancelled_StopsWaiting()
    {
        using var cancel = new CancellationTokenSource();
        _store.OnWrite = _ => new TaskCompletionSource<WriteReply>().Task;
        var write = _client.NopAsync(cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);
    }

    [Fact]
    public async Task Write_NoNodeResponds_UnavailableAndNothingSent()
    {
        _store.OnRoute = () =>
        {
            _time.Advance(Limit / 3);
            throw new TimeoutException("no gateway");
        };
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => _time.RunAsync(_client.NopAsync()));
        Assert.Empty(_store.Writes);
    }

    [Fact]
    public async Task Write_CalledWhileAnotherIsAboutToFail_HasItsOwnTimeout()
    {
        var (isUnreachable, answer) = (true, _store.OnRoute);
        _store.OnRoute = () => isUnreachable ? throw new TimeoutException("no gateway") : answer();
        var first = _client.NopAsync();
        _time.Advance(Limit - TimeSpan.FromSeconds(1));
        var second = _client.NopAsync();
        _time.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => first.WaitAsync(TestTimes.Hang));

        isUnreachable = false;

        Assert.Equal(new Revision(1), await _time.RunAsync(second));
    }

    [Fact]
    public async Task Read_WaitingForARevision_RespectsTheRequestTimeout()
    {
        var (time, limit) = (new VirtualTime(), TimeSpan.FromSeconds(0.5));
        _store.OnPosition = () => new TaskCompletionSource<ReadStatus>().Task;
        var read = _store.CreateClient(time, new() { RequestTimeout = limit }).RevisionAsync(DoozerRead.AtLeast(new(9)));
        await time.PassAsync(limit);
        var error = await Assert.ThrowsAsync<DoozerUnavailableException>(() => read.WaitAsync(TestTimes.Hang));
        Assert.Contains("within 0.5 s", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Read_WaitingForARevision_LeavesAFrozenChannel()
    {
        var (time, silence, asked) = (new VirtualTime(), new DoozerClientOptions().SilenceTimeout, 0);
        var answer = _store.OnPosition;
        _store.OnPosition = () => asked++ == 0 ? new TaskCompletionSource<ReadStatus>().Task : answer();
        _store.FrozenChannels = [.. Enumerable.Range(0, 8).Select(channel => StoreGrainKeys.Create("default", channel))];
        var read = _store.CreateClient(time).RevisionAsync(DoozerRead.AtLeast(new(5)));

        await time.PassAsync(silence);
        await time.PassAsync(silence, 2);

        Assert.Equal(new Revision(5), await time.RunAsync(read));
    }

    [Fact]
    public async Task Write_ChannelIsUnresponsive_FailsOverBeforeTheAttemptTimeout()
    {
        var client = _store.CreateClient(_time, new() { AttemptTimeout = Limit, RequestTimeout = Limit });
        _store.OnWrite = attempt => attempt == 0 ? new TaskCompletionSource<WriteReply>().Task : Reply(DoozerErrorCode.None, 9);

        var write = client.NopAsync();
        Assert.Single(_store.Writes);
        _time.Advance(TimeSpan.FromMilliseconds(599));
        Assert.Single(_store.Writes);

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(new Revision(9), await _time.RunAsync(write));
        Assert.Single(_store.Writes.Select(request => request.Id).Distinct());
    }

    [Fact]
    public async Task Write_ChannelAnswersOtherCalls_WaitsForTheFullAttemptTimeout()
    {
        var client = _store.CreateClient(_time, new() { FrontDoors = 1 });
        var slow = new TaskCompletionSource<WriteReply>();
        _store.OnWrite = attempt => attempt == 0 ? slow.Task : Reply(DoozerErrorCode.None, 9);

        var write = client.NopAsync();
        _time.Advance(TimeSpan.FromMilliseconds(400));
        await client.NopAsync();
        _time.Advance(TimeSpan.FromMilliseconds(2500));
        Assert.Equal(2, _store.Writes.Count);

        slow.SetResult(new(DoozerErrorCode.None, null, new Revision(3), 8));
        Assert.Equal(new Revision(3), await write.WaitAsync(TestTimes.Hang));
    }

    [Theory]
    [InlineData(DoozerErrorCode.None, 3)]
    [InlineData(DoozerErrorCode.Unavailable, 9)]
    [InlineData(DoozerErrorCode.LimitExceeded, 9)]
    public async Task Write_ReplyArrivesDuringTheNextAttempt_CountsIfItIsFromTheLog(DoozerErrorCode error, long expected)
    {
        var late = new TaskCompletionSource<WriteReply>();
        var retried = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.OnWrite = attempt => attempt switch
        {
            0 => late.Task,
            1 when retried.TrySetResult() => new TaskCompletionSource<WriteReply>().Task,
            _ => Reply(DoozerErrorCode.None, 9),
        };
        var write = Task.Run(() => _client.NopAsync());
        await _time.PassAsync(Defaults.SilenceTimeout);
        await _time.RunAsync(retried.Task);

        // Without a synchronization context, the reply reaches the first attempt before this call returns.
        await Task.Run(() => late.SetResult(new(error, null, new Revision(3), 8)));
        if (error != DoozerErrorCode.None)
        {
            // The call takes a result on the thread pool, so a third attempt could overtake it. Only a rejection needs one.
            await _time.RunAsync(write, ExpireSilence(attempt: 2, periods: 2));
        }

        Assert.Equal(new Revision(expected), await _time.RunAsync(write));
    }

    [Fact]
    public async Task Write_ReplyArrivesAsAnAttemptShorterThanTheSilenceTimeoutExpires_ReturnsTheReply()
    {
        var late = new TaskCompletionSource<WriteReply>();
        _store.OnWrite = _ => late.Task;
        var time = new ExpiringTime(() => late.TrySetResult(new(DoozerErrorCode.None, null, new Revision(3), 8)));
        var client = new DoozerClient(_grains, new DoozerClientOptions { AttemptTimeout = TimeSpan.FromSeconds(0.1) }, time);

        // Without a synchronization context, the reply reaches the attempt before the client handles the timeout.
        var write = Task.Run(() => client.NopAsync());

        Assert.Equal(new Revision(3), await write.WaitAsync(TestTimes.Hang));
        Assert.Single(_store.Writes);
    }

    /// <summary>The TTL counts from before the request, so the first lease after an outage has little time left.</summary>
    [Fact]
    public async Task Lease_GrantWasSlow_IsRenewedImmediately()
    {
        var renewed = new TaskCompletionSource();
        _store.OnWrite = _ =>
        {
            _time.Advance(TimeSpan.FromSeconds(7));
            return Reply(DoozerErrorCode.None, 9);
        };
        _store.OnLeases = request =>
        {
            renewed.TrySetResult();
            return Task.FromResult(new LeaseReply(new ReadStatus(DoozerErrorCode.None, null, new Revision(9), 8), [10_000]));
        };

        var lease = await _client.TakeLeaseAsync(TimeSpan.FromSeconds(10));

        await renewed.Task.WaitAsync(TestTimes.Hang);
        Assert.False(lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public void Constructor_InvalidOption_NamesIt()
    {
        AssertRefused(new() { WatchWait = TimeSpan.FromSeconds(6) }, "WatchWait");
        AssertRefused(new() { RequestTimeout = TimeSpan.MaxValue }, "RequestTimeout");
        AssertRefused(new() { Identity = null! }, "Identity");

        void AssertRefused(DoozerClientOptions options, string setting)
        {
            Assert.Contains(setting, Assert.Throws<ArgumentException>(() => new DoozerClient(_grains, options)).Message, StringComparison.Ordinal);
            var uri = $"doozer:?ca=127.0.0.1:{TestPorts.Take()}";
            var error = Assert.Throws<ArgumentException>(() => DoozerClient.Connect(uri, options));
            Assert.Contains(setting, error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Calls_AfterDispose_FailImmediately()
    {
        _store.OnPosition = () => new TaskCompletionSource<ReadStatus>().Task;
        var (reading, watching) = (_client.RevisionAsync(), _client.WaitAsync("/**", new(1)));
        _client.Dispose();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading);

        // A long poll that starts during the disposal notices it with its first probe.
        await Assert.ThrowsAsync<ObjectDisposedException>(
            () => _time.RunAsync(watching, timeout => timeout == Defaults.SilenceTimeout));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => _client.GetAsync("/a"));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => _client.SetAsync("/a", default, Revision.Clobber));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => _client.AcquireLockAsync("a"));
        Assert.Throws<ObjectDisposedException>(() => _client.WatchAsync("/**"));
        Assert.Empty(_store.Writes);
    }

    [Fact]
    public async Task Errors_WithoutAServerMessage_NameThePath()
    {
        _store.OnWrite = _ => Task.FromResult(new WriteReply(DoozerErrorCode.RevisionMismatch, null, new Revision(5), 8));
        Assert.Equal("'/a' exists already; nothing was changed", (await Assert.ThrowsAsync<DoozerRevisionMismatchException>(() => _client.CreateAsync("/a", default))).Message);
        Assert.StartsWith("'/a' is no longer at revision 3", (await Assert.ThrowsAsync<DoozerRevisionMismatchException>(() => _client.DeleteAsync("/a", new(3)))).Message, StringComparison.Ordinal);
        _store.OnWrite = _ => Task.FromResult(new WriteReply(DoozerErrorCode.IsDirectory, null, new Revision(5), 8));
        Assert.Equal("'/a' is a directory, not a file", (await Assert.ThrowsAsync<DoozerException>(() => _client.CreateAsync("/a", default))).Message);
        _store.OnGet = _ => new(new(DoozerErrorCode.NotDirectory, null, new(5), 7), null);
        Assert.Contains("'/a/b'", (await Assert.ThrowsAsync<DoozerException>(() => _client.GetAsync("/a/b"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TryAcquireLock_NoTimeLimit_NamesTheArgument() =>
        Assert.Equal("timeout", (await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => _client.TryAcquireLockAsync("a", TimeSpan.FromSeconds(-5)))).ParamName);

    [Fact]
    public void LockNames_OfAnyText_MapToDistinctPaths()
    {
        string[] names = [" ", "%", "a", new('x', 1001), new('x', 1002), new('x', 1003), new('锁', 120), new('é', 170)];
        string[] paths = [.. names.Select(LockFile.PathOf), .. names.Select(LockFile.LeaderPathOf), .. names.Select(name => LockTarget.Semaphore(name, 2).Path)];

        Assert.Equal(paths.Length, paths.Distinct().Count());
        Assert.All(paths, path => Assert.Null(DoozerPath.Describe(path)));
        Assert.Equal("/lock/" + names[3], paths[3]);
        Assert.Equal(names[6], LockTarget.Exclusive(names[6]).Name);
    }

    /// <summary>
    /// The application's Orleans client stops with its host. The cluster is healthy then, and retrying cannot help.
    /// </summary>
    [Fact]
    public async Task Calls_HostHasStopped_FailImmediately()
    {
        var services = new ServiceCollection().AddSingleton<IServiceLifecycle, RunningLifecycle>().BuildServiceProvider();
        var connection = new ClusterConnection { GetShutdownReason = ApplicationHostState.ObserveShutdown(services) };
        var client = new DoozerClient(() => _grains, null, connection, _time);
        _store.OnWrite = _ => throw new ObjectDisposedException("OutsideRuntimeClient");
        _store.OnGet = _ => throw new ObjectDisposedException("OutsideRuntimeClient");
        await client.RevisionAsync();
        await services.DisposeAsync();

        var read = await Assert.ThrowsAsync<ObjectDisposedException>(() => _time.RunAsync(client.GetAsync("/f")));
        Assert.Contains("host was disposed of", read.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.NopAsync());
    }

    [Fact]
    public void Loggers_DisposedByTheApplication_DoNotBlockClusterAccess()
    {
        var ended = new LoggerFactory();
        ended.Dispose();

        Assert.False(new QuietLoggers(ended).CreateLogger("any").IsEnabled(LogLevel.Critical));
    }

    /// <summary>A missing setting yields an empty name, which must not make unrelated callers wait for each other.</summary>
    [Fact]
    public async Task Names_Empty_AreRejectedBeforeAnyRequest()
    {
        Func<Task>[] calls =
        [
            () => _client.AcquireLockAsync(""),
            () => _client.TryAcquireLockAsync(LockTarget.Shared(""), TimeSpan.Zero),
            () => _client.AcquireLockAsync(LockTarget.Semaphore("", 2)),
            () => _client.TryAcquireLocksAsync(["a", ""], TimeSpan.Zero),
            () => _client.CampaignAsync("", default),
            () => Task.FromResult(_client.WatchLeaderAsync("")),
            () => Task.FromResult(new ServiceCollection().AddScheduledJob("", "* * * * *", (_, _) => Task.CompletedTask)),
            () => Task.FromResult(new ServiceCollection().AddLeaderElectedService<JobService>("")),
            () => Task.FromResult(new ServiceCollection().AnnounceDoozerEndpoint("")),
        ];

        foreach (var call in calls)
        {
            await Assert.ThrowsAsync<ArgumentException>(call);
        }

        Assert.Empty(_store.Writes);
    }

    /// <summary>Returns the reply, and expires the request timeout if this is the last attempt.</summary>
    private Task<WriteReply> AtTheLimit(int attempt, Task<WriteReply> answer)
    {
        _time.Advance(attempt == LastAttempt ? Limit : TimeSpan.Zero);
        return answer;
    }

    /// <summary>Selects the timers of one attempt. The next one starts its timer before its request reaches the store.</summary>
    private Func<TimeSpan, bool> ExpireSilence(int attempt, int periods)
    {
        var started = _time.GetTimestamp();
        return timeout => timeout == Defaults.SilenceTimeout
            && _store.Writes.Count == attempt
            && _time.GetElapsedTime(started) < periods * Defaults.SilenceTimeout;
    }

    private static Task<WriteReply> Reply(DoozerErrorCode error, long revision) =>
        Task.FromResult(new WriteReply(error, error == DoozerErrorCode.None ? null : "scripted error", new Revision(revision), 8));

    /// <summary>A clock that fires each timer as it is created, and then runs an action.</summary>
    private sealed class ExpiringTime(Action afterExpiry) : FakeTimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            callback(state);
            afterExpiry();
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }

    /// <summary>The lifecycle of a host that has not been stopped.</summary>
    private sealed class RunningLifecycle : IServiceLifecycle, IServiceLifecycleStage
    {
        public IServiceLifecycleStage Started => this;

        public IServiceLifecycleStage Stopping => this;

        public IServiceLifecycleStage Stopped => this;

        public CancellationToken Token => default;

        public Task WaitAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

        public IDisposable Register(Func<object?, CancellationToken, Task> callback, object? state = null, bool terminateOnError = true) => throw new NotSupportedException();
    }
}
