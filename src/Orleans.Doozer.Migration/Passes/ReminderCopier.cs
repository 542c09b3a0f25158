using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer;

/// <summary>Makes the target's reminders equal to the source's.</summary>
internal sealed class ReminderCopier(
    IReminderTable source, IReminderTable target, PassLog log, CancellationToken cancellationToken)
{
    // Databases round a start time, some of them to seconds, and keep a period in milliseconds.
    private static readonly TimeSpan StartTolerance = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PeriodTolerance = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(5);

    // The target's reminders that the source has, although its list has omitted them.
    private readonly ConcurrentQueue<Key> _unlisted = [];
    private Dictionary<Key, ReminderEntry> _wanted = [];
    private Dictionary<Key, ReminderEntry> _found = [];

    public IReminderTable Target => target;

    public bool SourceHasReminders => _wanted.Count > 0;

    public bool TargetHasReminders => _found.Count > 0;

    /// <summary>Opens both tables, and reads all their reminders.</summary>
    public static async Task<ReminderCopier> ReadAsync(CopyScope scope, PassLog log, CancellationToken cancellationToken)
    {
        log.Show("Reading the reminders");
        var source = await OpenAsync(scope.Source, cancellationToken).ConfigureAwait(false);
        var target = await OpenAsync(scope.Target, cancellationToken).ConfigureAwait(false);
        var copier = new ReminderCopier(source, target, log, cancellationToken);
        copier._wanted = await copier.ReadAllAsync(source, CopyPass.Source).ConfigureAwait(false);
        copier._found = await copier.ReadAllAsync(target, CopyPass.Target).ConfigureAwait(false);
        if (!copier.SourceHasReminders)
        {
            // Blob names do not have the service ID, so this may be the only sign of a wrong one.
            log.Warn($"The source has no reminder of the service '{scope.Copy.ServiceId}'. If it should, check the ServiceId.");
        }

        return copier;
    }

    /// <summary>Writes and removes the reminders that differ, and reads the result back.</summary>
    public async Task CopyAsync(CopyMarker marker, TargetStores stores)
    {
        var different = _wanted.Keys.Union(_found.Keys).Where(key => !IsEqualIn(_found, key)).ToList();
        log.CountReminders(new() { Unchanged = _wanted.Keys.Count(key => IsEqualIn(_found, key)) });
        if (different.Count == 0)
        {
            return;
        }

        await marker.StoreAsync().ConfigureAwait(false);
        var unwritten = different.ToHashSet();
        await log.ForEachAsync("Copying reminders", different, CopyOneAsync, cancellationToken).ConfigureAwait(false);
        await ReportUnlistedAsync().ConfigureAwait(false);
        var stored = await ReadAllAsync(target, CopyPass.Target).ConfigureAwait(false);
        foreach (var key in _wanted.Keys.Union(stored.Keys).Except(unwritten).Where(key => !IsEqualIn(stored, key)))
        {
            log.Problem(
                CopyProblemKind.VerificationFailed,
                $"The {key} differs in the target after it was copied. Repeat the pass. If this recurs, the target cannot store "
                    + "its ID, name or period, so unregister it and register it again after the move.");
        }

        async Task CopyOneAsync(Key key)
        {
            if (await TryCopyAsync(key, stores).ConfigureAwait(false))
            {
                lock (unwritten)
                {
                    unwritten.Remove(key);
                }
            }
        }
    }

    private static Task<IReminderTable> OpenAsync(ProviderHost side, CancellationToken cancellationToken) => side.OpenAsync(
        "the reminder table",
        async token =>
        {
            var table = side.Services.GetRequiredService<IReminderTable>();
            await table.StartAsync(token).ConfigureAwait(false);
            return table;
        },
        cancellationToken);

    // SQL returns UTC without saying so.
    private static DateTime ToUtc(DateTime time) =>
        time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : DateTime.SpecifyKind(time, DateTimeKind.Utc);

    private bool IsEqualIn(Dictionary<Key, ReminderEntry> reminders, Key key) =>
        _wanted.TryGetValue(key, out var wanted) && reminders.TryGetValue(key, out var found)
        && (wanted.Period - found.Period).Duration() < PeriodTolerance
        && (ToUtc(wanted.StartAt) - ToUtc(found.StartAt)).Duration() < StartTolerance;

    /// <summary>Copies one reminder. Returns false if the target is known to differ afterward.</summary>
    private async Task<bool> TryCopyAsync(Key key, TargetStores stores)
    {
        if (!_wanted.TryGetValue(key, out var wanted))
        {
            return await TryRemoveAsync(key).ConfigureAwait(false);
        }

        // An ETag is valid only in the provider that issued it.
        var reminder = new ReminderEntry
        {
            GrainId = key.Grain,
            ReminderName = key.Name,
            StartAt = ToUtc(wanted.StartAt),
            Period = wanted.Period,
        };
        try
        {
            await target.UpsertRow(reminder).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception.LacksRoom && target is DoozerReminderTable table)
        {
            var bytes = table.Files.Of(key.Grain, key.Name).Length + ReminderFiles.Format(reminder).Length;
            stores.AddRejected(table.Doozer, bytes, exception);
            return false;
        }

        log.CountReminders(new() { Written = 1 });
        return true;
    }

    private async Task<bool> TryRemoveAsync(Key key)
    {
        if (await source.ReadRow(key.Grain, key.Name).ConfigureAwait(false) is null)
        {
            await target.RemoveRow(key.Grain, key.Name, _found[key].ETag!).ConfigureAwait(false);
            log.CountReminders(new() { Removed = 1 });
            return true;
        }

        _unlisted.Enqueue(key);
        return false;
    }

    private async Task ReportUnlistedAsync()
    {
        if (_unlisted.IsEmpty)
        {
            return;
        }

        // During a rehearsal, a grain may have registered a reminder again, and may have unregistered it since.
        var listed = log.IsLast ? _wanted : await ReadAllAsync(source, CopyPass.Source).ConfigureAwait(false);
        await log.ForEachAsync("Reading unlisted reminders", [.. _unlisted.Except(listed.Keys)], ReportAsync, cancellationToken)
            .ConfigureAwait(false);

        async Task ReportAsync(Key key)
        {
            if (log.IsLast || await source.ReadRow(key.Grain, key.Name).ConfigureAwait(false) is not null)
            {
                log.Problem(
                    CopyProblemKind.KeyMismatch,
                    $"The source has the {key}, but its provider omits it from the list of all reminders. Repeat the pass. If "
                        + "this recurs, the provider's query for a range of reminders is faulty.");
            }
        }
    }

    private async Task<Dictionary<Key, ReminderEntry>> ReadAllAsync(IReminderTable table, string role)
    {
        // Doozer's first read would wait for its store indefinitely. Equal bounds select the whole hash ring.
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(ReadTimeout);
        var all = await CopyException.RequireAsync(
            $"read the reminders of the {role}", () => table.ReadRows(0, 0, deadline.Token), cancellationToken)
            .ConfigureAwait(false);
        var reminders = new Dictionary<Key, ReminderEntry>();
        foreach (var reminder in all.Reminders)
        {
            reminders[new(reminder.GrainId, reminder.ReminderName)] = reminder;
        }

        return reminders;
    }

    private readonly record struct Key(GrainId Grain, string Name)
    {
        public override string ToString() => $"reminder '{Name}' of grain {Grain}";
    }
}
