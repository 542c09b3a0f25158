using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>Makes the target's states equal to the source's. It keeps a digest of each state instead of its value.</summary>
internal sealed class StateCopier(
    CopyScope scope, List<KeyList> sourceLists, CopyMarker marker, TargetStores stores, PassLog log,
    CancellationToken cancellationToken)
{
    private const string CollisionRemedy = "SQL ignores a grain's type and the case and leading zeros of a hexadecimal key, and "
        + "Azure Table replaces / \\ # ? with _. Use a provider that keeps the IDs apart, or rename one of the states.";

    private readonly ConcurrentDictionary<StateKey, SourceState> _inSource = [];
    private readonly ConcurrentDictionary<StateKey, string?> _obsolete = [];

    // The digest that the target must return for each key, or null if the state must be absent. A key with a problem is missing.
    private readonly ConcurrentDictionary<StateKey, UInt128?> _expected = [];
    private HashSet<StateKey> _keys = [];
    private volatile bool _hasWritten;

    private enum SourceState
    {
        Absent,
        Cleared,
        Present,
    }

    /// <summary>Gets the states that have a value in the source.</summary>
    public IEnumerable<StateKey> Present =>
        _inSource.Where(state => state.Value == SourceState.Present).Select(state => state.Key);

    public bool HasFoundState => Present.Any() || sourceLists.Exists(list => list.HasUnknownNames);

    /// <summary>Writes the states that differ. Those that only the target has are removed in a later step.</summary>
    public Task CopyAsync(HashSet<StateKey> keys)
    {
        _keys = keys;
        return log.ForEachAsync("Copying states", keys, CopyAsync, cancellationToken);
    }

    /// <summary>Compares a list of the source with the records that its storages have returned.</summary>
    public async Task CheckSourceAsync(KeyList list)
    {
        if (list.ListsGrains)
        {
            await CheckSourceCountAsync(list).ConfigureAwait(false);
        }
        else if (list.Keys.Where(key => _inSource.TryGetValue(key, out var state) && state == SourceState.Absent).ToList()
            is [_, ..] missing)
        {
            await ReportMissingAsync(list, missing).ConfigureAwait(false);
        }
    }

    /// <summary>Clears the states that a storage of the source was found not to have, unless it has no record at all.</summary>
    public async Task RemoveAsync(string storage)
    {
        // A record that was not identified may be one of the states that seem obsolete. The pass has failed already.
        if (sourceLists.Exists(list => list.HasUnknownNames && list.Storages.Contains(storage)))
        {
            return;
        }

        var obsolete = _obsolete.Keys.Where(key => key.Storage == storage).ToList();

        // Even a cleared state shows that the connection is right.
        var hasRecord = _inSource.Any(state => state.Key.Storage == storage && state.Value != SourceState.Absent);
        if (!hasRecord && !scope.Copy.EmptyStorages.Contains(storage))
        {
            ReportEmpty(storage, obsolete);
            return;
        }

        if (!log.IsLast && CountPresent([storage]) == 0 && !scope.Copy.EmptyStorages.Contains(storage))
        {
            log.Warn($"The source has only cleared states in the storage '{storage}'. Add its name to EmptyStorages, or the last "
                + "pass may fail once they are gone.");
        }

        // A state whose read has failed may be live too.
        var live = _keys.Where(key => _inSource.GetValueOrDefault(key, SourceState.Present) == SourceState.Present);
        var shared = new SharedRecords(scope.Target, live);
        await log.ForEachAsync("Removing states", obsolete, key => RemoveAsync(key, shared), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Reads all states back after all writes, because a write to SQL can replace the record of another key.</summary>
    public async Task VerifyAsync(List<KeyList> targetLists)
    {
        if (_hasWritten)
        {
            await log.ForEachAsync("Verifying states", [.. _expected.Keys], VerifyAsync, cancellationToken).ConfigureAwait(false);
        }

        // After another problem, the counts differ anyway.
        foreach (var list in targetLists.Where(list => list.Functions is not null && log.ProblemCount == 0))
        {
            if (list.Functions!.RowFormat is { } format)
            {
                ReportCollisions(list, format);
            }
            else
            {
                await CheckTargetCountAsync(list).ConfigureAwait(false);
            }
        }
    }

    private static UInt128? Digest(byte[]? bytes) => bytes is null ? null : MemoryMarshal.Read<UInt128>(SHA256.HashData(bytes));

    private int CountPresent(HashSet<string> storages) =>
        _inSource.Count(state => state.Value == SourceState.Present && storages.Contains(state.Key.Storage));

    private Task<RawRecord> ReadSourceAsync(StateKey key)
    {
        // An earlier pass may have copied a row under an ID that the application has corrected since.
        if (sourceLists.Exists(list => list.Records.Count > 0 && list.Reaches(key) && !list.Keys.Contains(key)))
        {
            return Task.FromResult(new RawRecord(null, null));
        }

        return scope.Source[key.Storage].ReadAsync(key, cancellationToken);
    }

    private async Task CopyAsync(StateKey key)
    {
        var wanted = await ReadSourceAsync(key).ConfigureAwait(false);
        _inSource[key] = wanted switch
        {
            { Bytes: not null } => SourceState.Present,
            { ETag.Length: > 0 } => SourceState.Cleared,
            _ => SourceState.Absent,
        };
        var found = await scope.Target[key.Storage].ReadWithEncodingAsync(key, cancellationToken).ConfigureAwait(false);
        if (wanted.Bytes is { } bytes)
        {
            await WriteIfDifferentAsync(key, found, bytes).ConfigureAwait(false);
        }
        else if (found.Bytes is not null)
        {
            _obsolete[key] = found.ETag;
        }
        else
        {
            _expected[key] = null;
        }
    }

    private async Task WriteIfDifferentAsync(StateKey key, RawRecord found, byte[] bytes)
    {
        if (!stores.CheckSize(key, bytes))
        {
            return;
        }

        if (found is { Bytes: { } stored, NeedsEncoding: false } && stored.AsSpan().SequenceEqual(bytes))
        {
            _expected[key] = Digest(bytes);
            log.CountStates(key.Storage, new() { Unchanged = 1 });
            return;
        }

        await marker.StoreAsync().ConfigureAwait(false);
        _hasWritten = true;
        try
        {
            await scope.Target[key.Storage].WriteAsync(key, found, bytes, cancellationToken).ConfigureAwait(false);
            _expected[key] = Digest(bytes);
            log.CountStates(key.Storage, new() { Written = 1 });
        }
        catch (OrleansException exception) when (TargetStores.LacksRoom(exception))
        {
            stores.AddRejected(key, bytes, exception);
        }
        catch (InconsistentStateException)
        {
            ReportDifference(key);
        }
    }

    private async Task RemoveAsync(StateKey key, SharedRecords shared)
    {
        if (await shared.FindOwnerAsync(key, cancellationToken).ConfigureAwait(false) is { } owner)
        {
            RequireOneList(key, owner);
            return;
        }

        await marker.StoreAsync().ConfigureAwait(false);
        _hasWritten = true;
        try
        {
            await scope.Target[key.Storage].ClearAsync(key, _obsolete[key], cancellationToken).ConfigureAwait(false);
            _expected[key] = null;
            log.CountStates(key.Storage, new() { Removed = 1 });
        }
        catch (InconsistentStateException)
        {
            ReportDifference(key);
        }
    }

    private async Task VerifyAsync(StateKey key)
    {
        var found = await scope.Target[key.Storage].ReadAsync(key, cancellationToken).ConfigureAwait(false);
        if (Digest(found.Bytes) != _expected[key])
        {
            ReportDifference(key);
        }
    }

    // Rows of two databases can have the same version and bytes by chance.
    private void RequireOneList(StateKey obsolete, StateKey owner)
    {
        if (!scope.GroupByList(scope.Target).Any(list => list.Contains(obsolete.Storage) && list.Contains(owner.Storage)))
        {
            log.Problem(
                CopyProblemKind.VerificationFailed,
                $"The target keeps the obsolete {obsolete}, because its record may be that of the {owner}. If the storages share "
                    + "a table, give them the same connection string and list. Otherwise, delete the obsolete record.");
        }
    }

    // Reading back does not reveal a shared record while the states are equal.
    private void ReportCollisions(KeyList list, RowFormat format)
    {
        var records = Present.Where(key => list.Storages.Contains(key.Storage)).GroupBy(format.Locate);
        foreach (var keys in records.Where(keys => keys.Count() > 1))
        {
            log.Problem(
                CopyProblemKind.VerificationFailed,
                $"The {keys.First()} and the {keys.Last()} share one record in the target. {CollisionRemedy}");
        }
    }

    private void ReportEmpty(string storage, List<StateKey> obsolete)
    {
        var finding = $"The source has no state in the storage '{storage}'";
        const string Remedy = "Check its connection, its store and its keys. If it is really empty, add its name to EmptyStorages.";
        if (obsolete.Count > 0)
        {
            log.Problem(
                CopyProblemKind.EmptySource,
                $"{finding}, so the target keeps {obsolete.Count} states, such as the {obsolete[0]}. {Remedy}");
        }
        else if (scope.Declared.FindStorages().FirstOrDefault(used => used.Storage == storage).User is { } user)
        {
            log.Problem(CopyProblemKind.EmptySource, $"{finding}, which {user} uses. {Remedy}");
        }
        else
        {
            log.Warn($"{finding}. If it should, check its connection and its keys.");
        }
    }

    private void ReportDifference(StateKey key) => log.Problem(
        CopyProblemKind.VerificationFailed,
        $"The {key} was replaced in the target during the pass. If a second pass was running, repeat this one. Otherwise, "
            + $"another state shares its record. {CollisionRemedy}");

    private async Task ReportMissingAsync(KeyList list, List<StateKey> missing)
    {
        // Rows have been read once already, so a silo has deleted those that are missing now.
        List<StateKey> lasting = log.IsLast || list.Functions?.Format is null ? [] : missing;
        for (var round = 0; round < KeyList.MaxRechecks && lasting.Count > 0; round++)
        {
            lasting = await FindLastingAsync(list, lasting).ConfigureAwait(false);
        }

        if (lasting.Count > 0)
        {
            log.Problem(CopyProblemKind.KeyMismatch, Describe(lasting));
        }
        else
        {
            log.ProblemIfLast(CopyProblemKind.KeyMismatch, Describe(missing));
        }

        string Describe(List<StateKey> keys) =>
            $"The list of {list} names {keys.Count} records that its provider does not find, such as the {keys[0]}. Unless a "
            + "silo has just deleted them, make the list and the provider use the same database.";
    }

    /// <summary>Returns the missing records that are still listed and still absent.</summary>
    private async Task<List<StateKey>> FindLastingAsync(KeyList list, List<StateKey> missing)
    {
        var named = await CopyException.RequireAsync(
            $"list the keys of {list}",
            () => list.FindStillNamedAsync(missing, scope.Copy.ServiceId, cancellationToken),
            cancellationToken).ConfigureAwait(false);
        var lasting = new ConcurrentQueue<StateKey>();
        await log.ForEachAsync("Reading missing records again", named, AddIfAbsentAsync, cancellationToken).ConfigureAwait(false);
        return [.. lasting];

        async Task AddIfAbsentAsync(StateKey key)
        {
            if (await ReadSourceAsync(key).ConfigureAwait(false) is { Bytes: null, ETag: null or "" })
            {
                lasting.Enqueue(key);
            }
        }
    }

    private async Task<int> CountRecordsAsync(KeyList list) =>
        CountPresent(list.Storages) + await CopyMarker.CountAsync(scope, list, cancellationToken).ConfigureAwait(false);

    private async Task CheckSourceCountAsync(KeyList list)
    {
        var found = await CountRecordsAsync(list).ConfigureAwait(false);
        if (await list.FindOtherCountAsync(found, mayChange: !log.IsLast, cancellationToken).ConfigureAwait(false) is { } count)
        {
            var remedy = found < count
                ? "Add the missing IDs, and do not count cleared records."
                : "Count all records, and list no ID that shares its record with another one.";
            log.Problem(
                CopyProblemKind.KeyMismatch,
                $"The IDs lead to {found} records in {list}, but the count is {count}. {remedy} While silos add and clear "
                    + "records, a small difference is possible.");
        }
    }

    private async Task CheckTargetCountAsync(KeyList list)
    {
        var copied = await CountRecordsAsync(list).ConfigureAwait(false);
        var count = await list.CountAsync(cancellationToken).ConfigureAwait(false);
        if (!list.ListsGrains)
        {
            // A list of names also has cleared records and those of other storages, so only a shortfall shows anything.
            if (count < copied)
            {
                log.Problem(
                    CopyProblemKind.KeyMismatch,
                    $"The count of {list} is {count}, but {copied} records belong there, so cleared state could return. Make the "
                        + "list and the provider use the same database.");
            }
        }
        else if (count > copied)
        {
            log.Problem(
                CopyProblemKind.KeyMismatch,
                $"The count of {list} is {count}, but only {copied} records belong there, so cleared state would return. Add the "
                    + "missing IDs to its list, and do not count cleared records.");
        }
        else if (count < copied)
        {
            log.Problem(
                CopyProblemKind.VerificationFailed,
                $"The count of {list} is {count}, but {copied} records belong there. If the count is right, several states share "
                    + $"one record. {CollisionRemedy}");
        }
    }
}
