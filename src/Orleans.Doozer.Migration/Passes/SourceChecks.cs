using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>Reports descriptions with which every byte is copied, but a grain may still not find its state.</summary>
internal sealed class SourceChecks(CopyScope scope, PassLog log, CancellationToken cancellationToken)
{
    public void CheckOptions(string storage)
    {
        var source = scope.Source.DescribeStorage(storage);
        var target = scope.Target.DescribeStorage(storage);
        if (source.Expiry is { } expiry && target.Expiry is null)
        {
            log.Problem(
                CopyProblemKind.Configuration,
                $"The states in the storage '{storage}' expire after {expiry} in the source, but would never expire in the "
                    + "target. Add the storage to SkippedStorages. If they need not expire, remove its EntryExpiry.");
        }

        if (source.Serializer != target.Serializer && Fingerprint(source.Serializer) != Fingerprint(target.Serializer))
        {
            log.Problem(
                CopyProblemKind.Configuration,
                $"The storage '{storage}' has another serializer, or other serializer settings, in the target "
                    + $"({target.Serializer?.GetType().Name}) than in the source ({source.Serializer?.GetType().Name}). "
                    + "Bytes are not converted, so grains may read empty states. Give the target and its silos the source's "
                    + "serializer.");
        }
    }

    /// <summary>Checks a list of the source by reading some of its states under other storages and IDs.</summary>
    public async Task CheckListAsync(KeyList list, IEnumerable<StateKey> present)
    {
        if (list.Functions is not { RowFormat: null })
        {
            return;
        }

        var listed = present.Where(key => list.Storages.Contains(key.Storage));
        try
        {
            foreach (var key in listed.Take(1))
            {
                await CheckConnectionsAsync(list, key).ConfigureAwait(false);
            }

            if (list.ListsGrains)
            {
                await CheckIdsAsync(list, listed).ConfigureAwait(false);
            }
        }
        catch (CopyException exception)
        {
            // An application's key function may reject the IDs that these checks invent.
            log.Warn($"The list of {list} was not checked for guessed IDs or another database. {exception.Message}");
        }
    }

    private static (Type?, string?) Fingerprint(IGrainStorageSerializer? serializer)
    {
        try
        {
            return (serializer?.GetType(), serializer?.Serialize(new Sample("text", DayOfWeek.Monday)).ToString());
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // A serializer may accept only the application's classes. Only its type is then compared.
            return (serializer?.GetType(), null);
        }
    }

    private async Task CheckConnectionsAsync(KeyList list, StateKey key)
    {
        foreach (var storage in list.Storages.Except([key.Storage]))
        {
            if (!await ExistsAsync(key with { Storage = storage }).ConfigureAwait(false)
                && await ExistsAsync(key).ConfigureAwait(false))
            {
                log.Problem(
                    CopyProblemKind.Configuration,
                    $"The source's storages '{key.Storage}' and '{storage}' share a list of keys, but not a database, so states "
                        + $"of '{storage}' may be missing. Give each storage a list from its own connection.");
            }
        }
    }

    private async Task CheckIdsAsync(KeyList list, IEnumerable<StateKey> present)
    {
        var confirmed = scope.Copy.ExtraGrains.ToHashSet();
        var kinds =
            from key in present
            where !confirmed.Contains(key.Grain)
            from format in RowFormat.All
            from other in FindAlternatives(key, format)
            where other != key && list.Storages.Contains(other.Storage)
            group (key, other) by (format, key.Name, key.Grain.Type, OtherType: other.Grain.Type);
        foreach (var kind in kinds)
        {
            var (key, other) = kind.First();
            var isShared = await CopyException.RequireAsync(
                $"read the {other}", () => scope.Source.ReadsSameRecordAsync(key, other, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            if (isShared)
            {
                log.Problem(
                    CopyProblemKind.AmbiguousKey,
                    $"The ID of the {key} is ambiguous, because the source returns the same record for {other.Grain}, and a "
                        + $"wrong ID would leave a grain empty. States of this kind: {kind.Count()}. Use StateKeys.FromSqlRows "
                        + "or FromAzureTable, which guess no ID, or confirm the real IDs in ExtraGrains.");
            }
        }
    }

    private IEnumerable<StateKey> FindAlternatives(StateKey key, RowFormat format)
    {
        var others = format.FindCandidates(new(key.Grain, key.Name), null, scope.Declared)
            .Where(other => other.Grain.Type != key.Grain.Type);
        return format.Respell(key.Grain, scope.Declared) is { } grain ? others.Append(key with { Grain = grain }) : others;
    }

    private async Task<bool> ExistsAsync(StateKey key)
    {
        var record = await CopyException.RequireAsync(
            $"read the {key}", () => scope.Source[key.Storage].ReadAsync(key, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        return record.Bytes is not null;
    }

    private sealed record Sample(string SomeText, DayOfWeek SomeDay);
}
