using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Stores an Orleans application's reminders in a Doozer cluster.</summary>
internal sealed partial class DoozerReminderTable(
    IDoozer doozer, ReminderFiles files, TimeProvider time, ILogger<DoozerReminderTable> logger)
    : IReminderTable, IAsyncDisposable
{
    private const long ReportIntervalMs = 5_000;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private readonly SharedCommits _commits = new(doozer, time);
    private readonly CancellationTokenSource _stop = new();
    private volatile bool _hasReadRange;
    private long _nextReportMs;

    public IDoozer Doozer => doozer;

    public ReminderFiles Files => files;

    /// <summary>Gets whether the silo's start waits for the store.</summary>
    public bool WaitsAtStart { get; init; } = true;

    /// <summary>Gets a token that is canceled when the application begins to stop.</summary>
    public CancellationToken Stopping { get; init; }

    // Orleans' cancellation token limits how long a silo waits here for an unreachable cluster.
    public Task StartAsync(CancellationToken cancellationToken) => WaitsAtStart
        ? WaitForStoreAsync(token => doozer.GetAsync(files.Probe, default, token), cancellationToken)
        : Task.CompletedTask;

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        BackgroundWork.Enter();
        var range = new HashRange(begin, end);

        // Orleans starts its initial reads together. If they failed twice, it would not try again for five minutes.
        var reading = _hasReadRange
            ? WalkAsync(range.Prefixes(), cancellationToken)
            : WaitForStoreAsync(token => WalkAsync(range.Prefixes(), token), cancellationToken);
        var found = await reading.ConfigureAwait(false);
        _hasReadRange = true;
        return Read(found.Where(file => files.TryReadHash(file.Path, out var hash) && range.Contains(hash)));
    }

    public async Task<ReminderTableData> ReadRows(GrainId grainId) =>
        Read(await doozer.WalkAsync(files.Of(grainId) + "/*").ToListAsync().ConfigureAwait(false));

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        await doozer.GetAsync(files.Of(grainId, reminderName)).ConfigureAwait(false) is { } file
            ? Read([file]).Reminders.SingleOrDefault()
            : null;

    public async Task<string?> UpsertRow(ReminderEntry entry)
    {
        var write = new DoozerWrite(WriteKind.Set, files.Of(entry.GrainId, entry.ReminderName), ReminderFiles.Format(entry));
        var revision = await _commits.TryWriteAsync(write).ConfigureAwait(false);
        return revision.ToString();
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag)
    {
        var path = files.Of(grainId, reminderName);

        // An ETag from another provider can be any text, and matches no reminder here.
        if (!long.TryParse(eTag, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) || revision <= 0)
        {
            return false;
        }

        var removed = await doozer.If(path).IsAt(new(revision)).Delete(path).CommitAsync().ConfigureAwait(false);
        return removed.Succeeded;
    }

    public async Task TestOnlyClearTable()
    {
        var all = await ReadRows(0, 0).ConfigureAwait(false);
        foreach (var batch in all.Reminders.Chunk(DoozerTransaction.MaxParts))
        {
            var transaction = doozer.Transaction();
            foreach (var reminder in batch)
            {
                transaction.Delete(files.Of(reminder.GrainId, reminder.ReminderName));
            }

            await transaction.CommitAsync().ConfigureAwait(false);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public ValueTask DisposeAsync() => new(_stop.CancelAsync());

    /// <summary>Reads the files of the grains whose hashes start with one of the prefixes.</summary>
    private async Task<List<DoozerEntry>> WalkAsync(IEnumerable<string> prefixes, CancellationToken cancellationToken)
    {
        var found = new List<DoozerEntry>();
        foreach (var prefix in prefixes)
        {
            try
            {
                var walk = doozer.WalkAsync($"{files.Root}/{prefix}**", default, cancellationToken);
                found.AddRange(await walk.ToListAsync(cancellationToken).ConfigureAwait(false));
            }
            catch (DoozerTooLateException) when (prefix.Length < HashRange.Digits)
            {
                // A busy store dropped the first page's revision from its history. A walk of one page needs no history.
                var narrower = "0123456789abcdef".Select(digit => prefix + digit);
                found.AddRange(await WalkAsync(narrower, cancellationToken).ConfigureAwait(false));
            }
        }

        return found;
    }

    /// <summary>Repeats a read until the store answers or the silo stops.</summary>
    private async Task<T> WaitForStoreAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellationToken)
    {
        BackgroundWork.Enter();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, Stopping, cancellationToken);
        while (true)
        {
            try
            {
                return await read(stop.Token).ConfigureAwait(false);
            }
            catch (DoozerUnavailableException exception)
            {
                ReportWait(exception);
            }

            await Task.Delay(RetryDelay, stop.Token).ConfigureAwait(false);
        }
    }

    // Orleans reads 30 ranges at once, and one line stands for all of them.
    private void ReportWait(Exception reason)
    {
        var nowMs = Environment.TickCount64;
        var dueMs = Volatile.Read(ref _nextReportMs);
        if (nowMs >= dueMs && Interlocked.CompareExchange(ref _nextReportMs, nowMs + ReportIntervalMs, dueMs) == dueMs)
        {
            LogWaiting(reason.Message);
        }
    }

    private ReminderTableData Read(IEnumerable<DoozerEntry> found)
    {
        var reminders = new List<ReminderEntry>();
        foreach (var file in found)
        {
            if (ReminderFiles.TryRead(file, out var reminder, out var problem))
            {
                reminders.Add(reminder);
            }
            else
            {
                LogUnreadable(file.Path, problem);
            }
        }

        return new(reminders);
    }

    [LoggerMessage(1, LogLevel.Error,
        "Skipping {Path}: it is not a valid reminder. {Problem} Delete the file, or register the reminder again.")]
    private partial void LogUnreadable(string path, string problem);

    [LoggerMessage(2, LogLevel.Warning, "The reminders are waiting for the store, which needs a majority of its voters: {Reason}")]
    private partial void LogWaiting(string reason);
}
