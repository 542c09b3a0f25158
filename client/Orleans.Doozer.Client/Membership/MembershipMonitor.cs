using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Stops a silo whose membership table went back in time, after a restore or a deletion. Orleans ignores a table that is older
/// than its own view, so the silo would keep serving while new silos form a second cluster.
/// </summary>
/// <remarks>Only the result of a linearizable request stops the silo. An outage never does.</remarks>
internal sealed partial class MembershipMonitor(
    IDoozer doozer, MembershipFiles files, IMonitoredSilo silo, TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
#pragma warning disable CA2213 // The watch may still use the token, and the source holds only memory.
    private readonly CancellationTokenSource _ended = new();
#pragma warning restore CA2213
    private bool _hasJoined;
    private bool _hasFailed;
    private long _highestVersion;

    private bool IsActive => Volatile.Read(ref _hasJoined) && !_ended.IsCancellationRequested;

    /// <summary>Records that this silo has written a row. Its own active row starts the monitor.</summary>
    public void RecordWrite(MembershipEntry entry, int version)
    {
        RecordVersion(version);
        var isJoin = entry.Status == SiloStatus.Active && entry.SiloAddress.Equals(silo.Address);
        if (isJoin && !Interlocked.Exchange(ref _hasJoined, true))
        {
            silo.Stopping.Register(Dispose);
            _ = BackgroundWork.StartAsync(() => WatchAsync(_ended.Token));
        }
    }

    /// <summary>Returns the version that a request which begins now must find at least, or null if none is required.</summary>
    public long? GetKnownVersion()
    {
        if (!IsActive)
        {
            return null;
        }

        return Math.Max(Volatile.Read(ref _highestVersion), silo.Version);
    }

    /// <summary>Checks the table's files, given the result of <see cref="GetKnownVersion"/> from before they were read.</summary>
    public void Check(long? known, long version, List<DoozerEntry> table)
    {
        var ownRow = files.Silo(silo.Address);
        Check(known, version, table.Exists(file => file.Path == ownRow));
    }

    /// <summary>Reports that a request has found no row for a silo.</summary>
    public void ReportMissingRow(long? known, SiloAddress address)
    {
        if (known is not null && address.Equals(silo.Address))
        {
            Fail("no longer has this silo's row");
        }
    }

    public void Dispose() => _ended.Cancel();

    private void Check(long? known, long version, bool hasOwnRow)
    {
        RecordVersion(version);
        if (!hasOwnRow)
        {
            ReportMissingRow(known, silo.Address);
        }
        else if (version < known)
        {
            Fail($"went back from version {known} to {version}");
        }
    }

    private void RecordVersion(long version)
    {
        lock (_lock)
        {
            _highestVersion = Math.Max(_highestVersion, version);
        }
    }

    private void Fail(string finding)
    {
        if (!IsActive || Interlocked.Exchange(ref _hasFailed, true))
        {
            return;
        }

        var reason = $"This silo stops, because the membership table at {files.Root} {finding}. The store was restored or the "
            + "table was deleted, so other silos could activate the same grains. Start the silo again.";
        LogStopping(logger, reason);
        silo.Terminate(reason);
        Dispose();
    }

    /// <summary>
    /// Checks the table whenever its version changes, or the cluster is replaced. Orleans itself reads the table only once a
    /// minute, and less often after an outage.
    /// </summary>
    private async Task WatchAsync(CancellationToken stop)
    {
        string? reported = null;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var revision = await doozer.RevisionAsync(DoozerRead.Linearizable, stop).ConfigureAwait(false);
                await CheckOwnFilesAsync(stop).ConfigureAwait(false);
                await doozer.WaitAsync(files.Version, revision.Next, stop).ConfigureAwait(false);
            }
            catch (DoozerTooLateException)
            {
                // The cluster may have been restored, which the next check shows.
            }
            catch (Exception exception)
            {
                // The client logs an outage itself.
                var isExpected = stop.IsCancellationRequested || exception is DoozerUnavailableException;
                if (!isExpected && exception.Message != reported)
                {
                    reported = exception.Message;
                    LogCannotWatch(logger, reported);
                }

                await Task.Delay(RetryDelay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    // Every silo runs this after every change, so it does not read the rows of the others.
    private async Task CheckOwnFilesAsync(CancellationToken stop)
    {
        var known = GetKnownVersion();
        var version = await doozer.GetAsync(files.Version, DoozerRead.Linearizable, stop).ConfigureAwait(false);
        var row = await doozer.GetAsync(files.Silo(silo.Address), DoozerRead.Linearizable, stop).ConfigureAwait(false);
        Check(known, long.Parse(version?.Text ?? "0", CultureInfo.InvariantCulture), row is not null);
    }

    [LoggerMessage(1, LogLevel.Critical, "{Reason}")]
    private static partial void LogStopping(ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Warning,
        "Cannot watch the membership table, so this silo may notice a restore late; retrying: {Reason}")]
    private static partial void LogCannotWatch(ILogger logger, string reason);
}
