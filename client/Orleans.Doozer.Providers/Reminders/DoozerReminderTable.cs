using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Stores an Orleans application's reminders in a Doozer cluster.</summary>
internal sealed partial class DoozerReminderTable(IDoozer doozer, ReminderFiles files, ILogger<DoozerReminderTable> logger)
    : IReminderTable, IAsyncDisposable
{
    // This exceeds the request timeout, so that an outage is reported as an outage.
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private readonly ReminderCache _cache = new(doozer, files);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private Task? _firstLoad;

    // Orleans' cancellation token limits how long a silo waits here for an unreachable cluster.
    /// <summary>
    /// Gets whether the silo's start waits until the reminders are loaded. Otherwise, the first read loads them.
    /// </summary>
    public bool LoadsAtStart { get; init; } = true;

    /// <summary>Gets a token that is canceled when the application begins to stop.</summary>
    public CancellationToken Stopping { get; init; }

    public Task StartAsync(CancellationToken cancellationToken) =>
        LoadsAtStart ? _cache.ReadAsync(Revision.Missing, cancellationToken) : Task.CompletedTask;

    public async Task<ReminderTableData> ReadRows(uint begin, uint end)
    {
        await EnsureLoadedAsync().ConfigureAwait(false);
        var newest = (await doozer.GetAsync(files.Changed).ConfigureAwait(false))?.Revision ?? Revision.Missing;
        try
        {
            using var timeout = new CancellationTokenSource(CatchUpTimeout);
            return Read((await _cache.ReadAsync(newest, timeout.Token).ConfigureAwait(false)).Between(begin, end));
        }
        catch (OperationCanceledException)
        {
            throw new DoozerUnavailableException(
                $"The reminders in {files.Root} did not catch up to revision {newest} "
                    + $"within {CatchUpTimeout.TotalSeconds:0} s. "
                    + "Orleans will retry; reminders that are already loaded continue to fire.");
        }
    }

    public async Task<ReminderTableData> ReadRows(GrainId grainId)
    {
        var found = new List<DoozerEntry>();
        await foreach (var file in doozer.WalkAsync(files.Of(grainId) + "/*").ConfigureAwait(false))
        {
            found.Add(file);
        }

        return Read(found);
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        await doozer.GetAsync(files.Of(grainId, reminderName)).ConfigureAwait(false) is { } file
            ? Read([file]).Reminders.SingleOrDefault()
            : null;

    public async Task<string?> UpsertRow(ReminderEntry entry)
    {
        // The reminder is written first, so that a cache that has reached the marker file's revision also has the reminder.
        var path = files.Of(entry.GrainId, entry.ReminderName);
        var written = await doozer.Transaction()
            .Set(path, ReminderFiles.Format(entry))
            .Set(files.Changed, default(ReadOnlyMemory<byte>))
            .Read(path)
            .CommitAsync().ConfigureAwait(false);
        return written.Found[0].Stat.Revision.ToString();
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag)
    {
        var path = files.Of(grainId, reminderName);

        // An ETag from another provider can be any text, and matches no reminder here.
        if (!long.TryParse(eTag, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) || revision <= 0)
        {
            return false;
        }

        try
        {
            var removed = await doozer.If(path).IsAt(new(revision))
                .Delete(path)
                .Set(files.Changed, default(ReadOnlyMemory<byte>))
                .CommitAsync().ConfigureAwait(false);
            return removed.Succeeded;
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded)
        {
            // A full store accepts only deletes. Without the marker, other silos see the change slightly later.
            return (await doozer.If(path).IsAt(new(revision)).Delete(path).CommitAsync().ConfigureAwait(false)).Succeeded;
        }
    }

    public async Task TestOnlyClearTable()
    {
        var all = await ReadRows(0, 0).ConfigureAwait(false);
        foreach (var batch in all.Reminders.Chunk(DoozerTransaction.MaxParts - 1))
        {
            var transaction = doozer.Transaction();
            foreach (var reminder in batch)
            {
                transaction.Delete(files.Of(reminder.GrainId, reminder.ReminderName));
            }

            await transaction.Set(files.Changed, default(ReadOnlyMemory<byte>)).CommitAsync().ConfigureAwait(false);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _cache.DisposeAsync().ConfigureAwait(false);
    }

    private Task EnsureLoadedAsync()
    {
        lock (_lock)
        {
            if (_firstLoad is null or { IsFaulted: true })
            {
                _firstLoad = LoadsAtStart ? Task.CompletedTask : EmptyContext.StartAsync(LoadAsync);
            }

            return _firstLoad;
        }
    }

    /// <summary>Waits for the store. After two failed initial reads, Orleans would not try again for five minutes.</summary>
    private async Task LoadAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, Stopping);
        while (true)
        {
            try
            {
                await doozer.GetAsync(files.Changed, default, stop.Token).ConfigureAwait(false);
                await _cache.ReadAsync(Revision.Missing, stop.Token).ConfigureAwait(false);
                return;
            }
            catch (DoozerUnavailableException exception)
            {
                LogWaiting(exception.Message);
            }

            await Task.Delay(RetryDelay, stop.Token).ConfigureAwait(false);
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
