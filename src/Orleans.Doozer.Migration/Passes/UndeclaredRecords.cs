namespace Orleans.Doozer;

/// <summary>Collects the records of one side that no grain class declares, and reports each kind once.</summary>
internal sealed class UndeclaredRecords(ProviderCopy copy, PassLog log)
{
    /// <summary>Stands for a type or a state name that the record does not show.</summary>
    public const string Unknown = "?";

    private const string Unreadable = "(unreadable)/";

    private readonly RecordTally<(KeyList List, string Kind)> _records = new();

    public static string KindOf(Reading reading) =>
        $"{DeclaredStates.WithoutArguments(reading.Grain.Type.ToString())}/{DeclaredStates.WithoutArguments(reading.State)}";

    /// <summary>Returns the kind of a row that the provider does not find, so that no grain reads it.</summary>
    public static string UnreadableKindOf(Reading row) => Unreadable + DeclaredStates.WithoutArguments(row.State);

    public void Add(KeyList list, string kind, string example) => _records.Add((list, kind), example);

    public void Report()
    {
        foreach (var ((list, kind), records) in _records.Describe())
        {
            list.HasOtherRecords = true;
            if (copy.LeftBehind.Contains(kind))
            {
                log.Note($"Left behind in {list}: {records} of the kind '{kind}'");
                continue;
            }

            list.HasUnknownNames = true;
            if (kind.StartsWith(Unreadable, StringComparison.Ordinal))
            {
                log.Problem(
                    CopyProblemKind.KeyMismatch,
                    $"The table of {list} has {records} that its provider does not find. If a running silo keeps writing and "
                        + "deleting them, repeat the pass. Otherwise, check the provider's queries and its HashPicker. If the "
                        + $"rows are obsolete, as after an upgrade from Orleans 3, call `LeftBehind.Add(\"{kind}\")`, which "
                        + "leaves them where they are.");
                continue;
            }

            log.Problem(
                CopyProblemKind.UnknownKey,
                $"No grain class declares {records} of the kind '{kind}' in {list}. If the class was removed or now uses another "
                    + $"storage, call `LeftBehind.Add(\"{kind}\")`, which leaves the records where they are. Otherwise, run the "
                    + "copy in the program with the grain classes, list each storage's keys, or add the state to ExtraStates.");
        }
    }
}
