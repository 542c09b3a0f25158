namespace Orleans.Doozer;

/// <summary>Collects the records of one side that no grain class declares, and reports each kind once.</summary>
internal sealed class UndeclaredRecords(ProviderCopy copy, PassLog log)
{
    /// <summary>Stands for a type or a state name that the record does not show.</summary>
    public const string Unknown = "?";

    private readonly RecordTally<(KeyList List, string Kind)> _records = new();

    public static string KindOf(Reading reading) =>
        $"{DeclaredStates.WithoutArguments(reading.Grain.Type.ToString())}/{DeclaredStates.WithoutArguments(reading.State)}";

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
            log.Problem(
                CopyProblemKind.UnknownKey,
                $"No grain class declares {records} of the kind '{kind}' in {list}. If the class was removed or now uses another "
                    + $"storage, call `LeftBehind.Add(\"{kind}\")`, which leaves the records where they are. Otherwise, run the "
                    + "copy in the program with the grain classes, list each storage's keys, or add the state to ExtraStates.");
        }
    }
}
