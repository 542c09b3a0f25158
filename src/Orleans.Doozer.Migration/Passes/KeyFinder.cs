namespace Orleans.Doozer;

/// <summary>Lists the states of both sides, and reports each key that it cannot assign to exactly one state.</summary>
internal sealed class KeyFinder(CopyScope scope, PassLog log, CancellationToken cancellationToken)
{
    private IEnumerable<StateKey> ExtraKeys =>
        scope.Copy.ExtraGrains.SelectMany(scope.Declared.Of).Where(key => scope.Storages.Contains(key.Storage));

    /// <summary>Lists the states of one side.</summary>
    /// <param name="side">The side.</param>
    /// <param name="sourceLists">The lists whose IDs identify the target's rows, or none for the source itself.</param>
    public async Task<List<KeyList>> ListAsync(ProviderHost side, List<KeyList> sourceLists)
    {
        log.Show($"Listing the keys of the {side.Role}");
        var lists = scope.GroupByList(side).Select(storages => new KeyList(side, storages)).ToList();
        foreach (var list in lists)
        {
            await CopyException.RequireAsync($"list the keys of {list}", () => FillAsync(list), cancellationToken)
                .ConfigureAwait(false);
        }

        var sourceKeys = sourceLists.SelectMany(list => list.Keys);
        foreach (var list in lists.Where(list => list.Functions?.RowFormat is not null))
        {
            await new RowIdentifier(scope, list, log, cancellationToken).IdentifyAsync(sourceKeys.Concat(ExtraKeys))
                .ConfigureAwait(false);
        }

        if (side == scope.Source)
        {
            foreach (var list in lists.Where(list => list.Functions?.Format == RecordNames.AzureBlobs))
            {
                await new BlobIdentifier(scope, list, log, cancellationToken).IdentifyAsync(ExtraKeys).ConfigureAwait(false);
            }

            await ReportSharedRowAsync(lists).ConfigureAwait(false);
        }

        await ReportStraysAsync(lists).ConfigureAwait(false);
        return lists;
    }

    /// <summary>Returns the keys of both sides, so that a state that only the target has is found too.</summary>
    public HashSet<StateKey> Combine(List<KeyList> lists)
    {
        var keys = lists.SelectMany(list => list.Keys).ToHashSet();
        keys.UnionWith(ExtraKeys);
        foreach (var list in lists.Where(list => list.ShortenedFiles.Count > 0))
        {
            var known = keys.Where(key => list.Storages.Contains(key.Storage))
                .Select(key => (key.Storage, list.Side[key.Storage].Doozer!.Files.Of(key.Grain, key.Name)));
            foreach (var (_, path) in list.ShortenedFiles.Except(known))
            {
                log.Problem(
                    CopyProblemKind.UnknownKey,
                    $"The grain of {path} in the {list.Side.Role} is unknown, because an earlier release stored only the start "
                        + "of its name. Add the grain's ID to ExtraGrains.");
            }
        }

        return keys;
    }

    private async Task<KeyList> FillAsync(KeyList list)
    {
        if (list.Functions is not { } functions)
        {
            await AddDoozerStatesAsync(list).ConfigureAwait(false);
            return list;
        }

        if (functions.RowFormat is not null)
        {
            list.Rows.AddRange(await list.ListRowsAsync(scope.Copy.ServiceId, cancellationToken).ConfigureAwait(false));
            return list;
        }

        list.Count = await list.CountAsync(cancellationToken).ConfigureAwait(false);
        if (functions.ListGrains is { } listGrains)
        {
            await AddGrainsAsync(list, listGrains(cancellationToken)).ConfigureAwait(false);
        }
        else
        {
            await AddNamesAsync(list, functions.ListNames!(cancellationToken), functions.Format!).ConfigureAwait(false);
        }

        return list;
    }

    private async Task AddDoozerStatesAsync(KeyList list)
    {
        foreach (var storage in list.Storages)
        {
            await foreach (var state in list.Side[storage].Doozer!.ListAsync(cancellationToken).ConfigureAwait(false))
            {
                if (state is not { Grain: { } grain, Name: { } name })
                {
                    list.ShortenedFiles.Add((storage, state.Path));
                }
                else if (scope.Declared.Of(grain).Contains(new(storage, grain, name)))
                {
                    list.Keys.Add(new(storage, grain, name));
                }
                else if (!MarkerFormat.IsMarker(grain, name))
                {
                    list.Strays.Add(new($"{grain}", UndeclaredRecords.KindOf(new(grain, name)), []));
                }
            }
        }
    }

    private async Task AddGrainsAsync(KeyList list, IAsyncEnumerable<GrainId> grains)
    {
        await foreach (var grain in grains.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            var states = scope.Declared.Of(grain).ToList();
            list.Keys.UnionWith(states.Where(key => list.Storages.Contains(key.Storage)));
            if (states.Count == 0 && grain != MarkerFormat.Grain)
            {
                list.Strays.Add(new($"{grain}", UndeclaredRecords.KindOf(new(grain, UndeclaredRecords.Unknown)), []));
            }
        }
    }

    private async Task AddNamesAsync(KeyList list, IAsyncEnumerable<string> names, RecordNames format)
    {
        // A scan of Redis may return a key twice.
        var seen = new HashSet<string>(StringComparer.Ordinal);
        await foreach (var name in names.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            if (seen.Add(name) && format.Parse(scope.Copy.ServiceId, name) is { } readings)
            {
                AddName(list, name, [.. readings]);
            }
        }

        var mayChange = list.Side == scope.Source && !log.IsLast;
        if (await list.FindOtherCountAsync(seen.Count, mayChange, cancellationToken).ConfigureAwait(false) is { } count)
        {
            log.Problem(
                CopyProblemKind.KeyMismatch,
                $"The list of {list} has {seen.Count} {format.Plural}, but the count is {count}. Make both functions cover all "
                    + "records, and repeat the pass. While silos add and delete records, a small difference is possible.");
        }
    }

    private void AddName(KeyList list, string name, List<(GrainId Grain, string State)> readings)
    {
        if (readings.Exists(reading => MarkerFormat.IsMarker(reading.Grain, reading.State)))
        {
            return;
        }

        var declared = readings.SelectMany(reading => scope.Declared.Of(reading.Grain).Where(key => key.Name == reading.State))
            .ToList();
        var listed = declared.FindAll(key => list.Storages.Contains(key.Storage));
        if (listed.Count == 1)
        {
            list.Keys.Add(listed[0]);
        }
        else if (listed.Count > 1)
        {
            list.HasUnknownNames = true;
            log.Problem(
                CopyProblemKind.UnknownKey,
                $"The key '{name}' is ambiguous: it names the {listed[0]}, and the {listed[1]}. It is in the list of {list}. "
                    + "List these storages with StateKeys.FromGrainIds.");
        }
        else if (readings.Count == 0)
        {
            list.Strays.Add(new(name, $"{UndeclaredRecords.Unknown}/{UndeclaredRecords.Unknown}", []));
        }
        else
        {
            var (grain, state) = readings.MinBy(reading => reading.State.Length);
            var key = new StateKey(list.Storages.First(), grain, state);
            list.Strays.Add(new(name, UndeclaredRecords.KindOf(new(grain, state)), declared, key));
        }
    }

    // With two connection strings to one table, each list would give the same row to a state of its own.
    private async Task ReportSharedRowAsync(List<KeyList> lists)
    {
        var rows = lists.Where(list => list.Functions?.RowFormat == RowFormat.Sql).SelectMany(list => list.Keys)
            .GroupBy(RowFormat.Sql.Locate);
        foreach (var (one, other) in rows.SelectMany(keys => keys.Zip(keys.Skip(1))))
        {
            var isShared = await CopyException.RequireAsync(
                $"read the {one}", () => scope.Source.ReadsSameRecordAsync(one, other, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            if (isShared)
            {
                log.Problem(
                    CopyProblemKind.AmbiguousKey,
                    $"The {one} and the {other} seem to be one row. Give storages that share a table the same connection "
                        + "string. If their tables differ, write one of the states again, which changes its version.");
                return;
            }
        }
    }

    private async Task ReportStraysAsync(List<KeyList> lists)
    {
        var undeclared = new UndeclaredRecords(scope.Copy, log);
        foreach (var list in lists)
        {
            var strays = list.Strays.FindAll(stray => !stray.Owners.Exists(IsHandled));
            await log.ForEachAsync("Reading undeclared records", strays, stray => AddAsync(list, stray), cancellationToken)
                .ConfigureAwait(false);
        }

        undeclared.Report();

        // Storages with lists of their own may still share a database.
        bool IsHandled(StateKey key) =>
            scope.Copy.SkippedStorages.Contains(key.Storage) || lists.Exists(list => list.Reaches(key));

        async Task AddAsync(KeyList list, StrayRecord stray)
        {
            if (scope.Copy.LeftBehind.Contains(stray.Kind) || !await IsClearedAsync(list, stray).ConfigureAwait(false))
            {
                undeclared.Add(list, stray.Kind, stray.Name);
            }
        }
    }

    private async Task<bool> IsClearedAsync(KeyList list, StrayRecord stray) => stray.Unread is { } key
        && await list.Side[key.Storage].ReadAsync(key, cancellationToken).ConfigureAwait(false)
            is { Bytes: null, ETag.Length: > 0 };
}
