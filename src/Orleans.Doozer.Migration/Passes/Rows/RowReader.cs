namespace Orleans.Doozer;

/// <summary>Asks the provider for each listed row, because only the provider's queries decide what a row holds.</summary>
internal sealed class RowReader(
    CopyScope scope, KeyList list, PassLog log, Action<Reading, byte[]> onState, CancellationToken cancellationToken)
{
    private readonly RowFormat _format = list.Functions!.RowFormat!;
    private readonly RecordTally<string> _skipped = new();

    /// <summary>Passes on each state that the rows have, and adds the rows that no grain can read to the list's strays.</summary>
    public async Task ReadAsync()
    {
        var unfound = await ReadAsync(Group(list.Rows)).ConfigureAwait(false);
        var deleted = new List<Row>();

        // A running silo may have deleted a row, and may have written it again. The other rows would fail the last pass.
        var rounds = log.IsLast ? 1 : KeyList.MaxRechecks;
        for (var round = 0; round < rounds && unfound.Exists(NeedsRecheck); round++)
        {
            var again = await CopyException.RequireAsync(
                $"list the keys of {list}", () => list.ListRowsAsync(scope.Copy.ServiceId, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            var counts = Group(again).ToDictionary(row => row.Columns, row => row.Count);
            var remains = unfound.ToLookup(row => counts.GetValueOrDefault(row.Columns) >= row.Count);
            deleted.AddRange(remains[false]);
            unfound = await ReadAsync([.. remains[true]]).ConfigureAwait(false);
        }

        foreach (var row in unfound)
        {
            list.Strays.Add(new(row.Key, UndeclaredRecords.UnreadableKindOf(row.Columns), []));
        }

        // Such a row may be a cleared one, so it does not fail the pass.
        foreach (var (state, records) in _skipped.Describe())
        {
            log.Warn($"The pass skips {records} of the state '{state}' in {list}, which have no PayloadBinary and which the "
                + "provider does not find. Unless they are cleared or a silo has just deleted them, their states are not copied. "
                + "Check the provider's queries and its HashPicker.");
        }

        if (deleted is [var first, ..])
        {
            log.ProblemIfLast(
                CopyProblemKind.KeyMismatch,
                $"{deleted.Count} rows of {list} were deleted during the pass, such as the {first}. Unless a silo still runs, "
                    + "stop the program that deletes them, and repeat the pass.");
        }
    }

    private static List<Row> Group(List<ListedRow> rows) => [.. rows.GroupBy(row => row.Readings[^1])
        .Select(same => new Row(same.First().Readings, same.Count(), same.Count(row => row.HasValue)))];

    // The kind of a row that is left behind also fits live rows, so the last pass must not rely on it.
    private bool NeedsRecheck(Row row) =>
        log.IsLast || !scope.Copy.LeftBehind.Contains(UndeclaredRecords.UnreadableKindOf(row.Columns));

    /// <summary>Reads rows, and returns those that the provider has not found.</summary>
    private async Task<List<Row>> ReadAsync(List<Row> rows)
    {
        await log.ForEachAsync($"Identifying the rows of the {list.Side.Role}", rows, ReadAsync, cancellationToken)
            .ConfigureAwait(false);
        return rows.FindAll(row => row.IsUnfound);
    }

    private async Task ReadAsync(Row row)
    {
        row.IsUnfound = false;
        var cleared = 0;
        var readings = row.Readings.Except(row.Found)
            .OrderBy(each => _format.FindCandidates(each, null, scope.Declared).Count == 0).ToList();

        // Storages that share a table may hash their keys differently.
        foreach (var (reading, storage) in readings.SelectMany(reading => list.Storages.Select(storage => (reading, storage))))
        {
            if (row.Found.Contains(reading))
            {
                continue;
            }

            var record = await list.Side[storage].ReadAsync(new(storage, reading.Grain, reading.State), cancellationToken)
                .ConfigureAwait(false);
            if (record.Bytes is { } bytes)
            {
                row.Found.Add(reading);
                onState(reading, bytes);
            }
            else if (record.ETag is { Length: > 0 })
            {
                cleared++;
            }

            // Several reads can return one cleared row, so it ends the search only if no other row has its columns.
            if (row.Found.Count == row.Count || (row.Count == 1 && cleared > 0))
            {
                return;
            }
        }

        if (row.Found.Count + cleared >= row.Count)
        {
            return;
        }

        row.IsUnfound = row.Found.Count < row.WithValue;
        if (!row.IsUnfound)
        {
            _skipped.Add(row.Readings[0].State, row.Key);
        }
    }

    /// <summary>The rows that have the same listed columns.</summary>
    /// <param name="Readings">The arguments that may read them.</param>
    /// <param name="Count">Their number.</param>
    /// <param name="WithValue">The number of them in which the listing has seen a value.</param>
    private sealed record Row(Reading[] Readings, int Count, int WithValue)
    {
        public Reading Columns => Readings[^1];

        public string Key => Readings[0].Grain.Key.ToString();

        /// <summary>Gets the readings that have returned a state.</summary>
        public List<Reading> Found { get; } = [];

        public bool IsUnfound { get; set; }

        public override string ToString() => $"row '{Key}' of the state '{Readings[0].State}'";
    }
}
