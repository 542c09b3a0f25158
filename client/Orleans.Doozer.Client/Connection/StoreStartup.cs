using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// The period in which a silo's calls wait for its embedded store instead of timing out, because the other silos may still be
/// starting. It begins when the silo is active; an earlier wait would keep the silo's own replica from starting. It ends when the
/// host has started or stops, or after the time that Orleans allows for joining a cluster.
/// </summary>
internal sealed partial class StoreStartup : IDisposable
{
    private static readonly TimeSpan FirstNotice = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan NoticeInterval = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lazy<long> _begunAt = new(Stopwatch.GetTimestamp);
    private readonly IServiceProvider _services;
    private readonly CancellationToken _active;
    private readonly TimeSpan _limit;
    private long _startedAt;
    private long _noticedAt;

    public StoreStartup(IServiceProvider services)
    {
        _services = services;
        if (services.GetService<ILocalSiloDetails>() is null || services.GetService<IHostApplicationLifetime>() is not { } host)
        {
            return;
        }

        _active = services.GetRequiredService<IServiceLifecycle>().Started.Token;
        _limit = services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value.MaxJoinAttemptTime;
        if (services.GetService<GrainNameMonitor>() is { } names)
        {
            names.Failed += conflict => _ended.TrySetException(conflict);
            Ended.Ignore();
        }

        host.ApplicationStopping.Register(Cancel);
        host.ApplicationStarted.Register(() =>
        {
            Volatile.Write(ref _startedAt, Stopwatch.GetTimestamp());
            _ended.TrySetResult();
        });
    }

    /// <summary>Gets whether calls wait now. The time limit counts from the first call that does.</summary>
    public bool IsWaiting =>
        !Ended.IsCompleted && _active.IsCancellationRequested && Stopwatch.GetElapsedTime(_begunAt.Value) < _limit;

    /// <summary>Gets a task that completes when the host has started, and fails or is canceled if it will not.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Returns why Orleans cannot place the store's grains before this silo is active, or null if it can.</summary>
    public string? FindPlacementProblem()
    {
        var isJoining = _active.CanBeCanceled && !_active.IsCancellationRequested;
        if (!isJoining)
        {
            return null;
        }

        var silos = _services.GetRequiredService<IClusterManifestProvider>().Current.Silos.Values;
        if (silos.Any(silo => SiloRoles.FindStoreType(silo) is not null))
        {
            return null;
        }

        return "this silo is not active yet, and knows no active storage silo; wait until the application's host has started";
    }

    /// <summary>Returns the time that remains at least for a call of this period, and logs a long wait.</summary>
    /// <param name="elapsed">The age of the call.</param>
    /// <param name="timeout">The call's usual timeout, which counts from the host's start.</param>
    public TimeSpan Extend(TimeSpan elapsed, TimeSpan timeout)
    {
        if (!IsWaiting)
        {
            var startedAt = Volatile.Read(ref _startedAt);
            return startedAt == 0 ? TimeSpan.Zero : timeout - Stopwatch.GetElapsedTime(startedAt);
        }

        if ((elapsed > FirstNotice || elapsed > timeout) && TryTakeNotice())
        {
            LogWaiting(_services.GetRequiredService<ILogger<StoreStartup>>(), _limit.TotalSeconds);
        }

        return timeout;
    }

    /// <summary>Ends the period, because the host will not finish starting.</summary>
    public void Cancel() => _ended.TrySetCanceled();

    public void Dispose() => Cancel();

    private bool TryTakeNotice()
    {
        var last = Volatile.Read(ref _noticedAt);
        return (last == 0 || Stopwatch.GetElapsedTime(last) >= NoticeInterval)
            && Interlocked.CompareExchange(ref _noticedAt, Stopwatch.GetTimestamp(), last) == last;
    }

    [LoggerMessage(1, LogLevel.Warning,
        "Startup is waiting for the embedded store, for at most {Seconds:0} s (ClusterMembershipOptions.MaxJoinAttemptTime). "
        + "The store needs a majority of its voters; start the other storage silos.")]
    private static partial void LogWaiting(ILogger logger, double seconds);
}
