using System.Collections.Concurrent;

namespace Orleans.Doozer;

/// <summary>Derives the state that each row of one list belongs to, or reports that it cannot.</summary>
internal sealed class RowIdentifier(CopyScope scope, KeyList list, PassLog log, CancellationToken cancellationToken)
{
    private readonly RowFormat _format = list.Functions!.RowFormat!;
    private readonly ConcurrentDictionary<string, StoredType> _types = [];
    private readonly RecordTally<(string Doubt, string? Answer)> _ambiguous = new();
    private readonly Dictionary<string, SpellingAdvice> _spellings = [];
    private readonly Lock _lock = new();
    private ILookup<RecordId, StateKey> _known = null!;

    private bool IsTarget => list.Side == scope.Target;

    /// <summary>Adds the states of the list's rows to its keys.</summary>
    /// <param name="known">States whose IDs are certain. For the target, these are the source's.</param>
    public async Task IdentifyAsync(IEnumerable<StateKey> known)
    {
        _known = known.Where(key => list.Storages.Contains(key.Storage)).Distinct().ToLookup(_format.Locate);
        await new RowReader(scope, list, log, AssignInTurn, cancellationToken).ReadAsync().ConfigureAwait(false);
        Report();
    }

    // The application's function need not be thread-safe.
    private void AssignInTurn(Reading row, byte[] bytes)
    {
        lock (_lock)
        {
            Assign(row, bytes);
        }
    }

    private void Assign(Reading row, byte[] bytes)
    {
        var record = _format.Locate(row.Grain, row.State);
        list.Records.Add(record);
        if (IsTarget && _known.Contains(record))
        {
            list.Keys.UnionWith(_known[record]);
            return;
        }

        var stored = StoredType.ReadName(bytes) is { } name ? _types.GetOrAdd(name, StoredType.Resolve) : null;
        var declared = _format.FindCandidates(row, stored, scope.Declared);
        var candidates = declared.FindAll(MayUseTable);
        if (!candidates.Exists(IsCopied))
        {
            list.Strays.Add(new(row.Grain.Key.ToString(), KindOf(row, stored), declared));
        }
        else if (IsTarget && candidates.TrueForAll(IsCopied))
        {
            // No state of the source reaches this row, so it is obsolete whichever candidate wrote it.
            list.Keys.Add(candidates[0] with { Name = row.State });
        }
        else if (Choose(record, candidates, bytes) is { } key && IsCopied(key))
        {
            list.Keys.Add(key);
        }
    }

    private StateKey? Choose(RecordId record, List<StateKey> candidates, byte[] bytes)
    {
        if (candidates is [var only] && HasOneSpelling(only.Grain) && !DeclaredStates.LacksArguments(only.Grain.Type))
        {
            return only;
        }

        if (_known[record].Where(key => candidates.Exists(other => HaveOneClass(key, other))).ToList() is [var named])
        {
            return named;
        }

        var question = new AmbiguousRecord(candidates, bytes, grain => Fit(grain) is not null, HasOneSpelling)
        {
            IsOfSql = _format == RowFormat.Sql,
        };
        var answer = scope.Copy.Identify?.Invoke(question);
        if (answer is { } chosen && Fit(chosen) is { } state)
        {
            return state;
        }

        var example = candidates[0].Grain.Key.ToString();
        var explanation = Explain(question);
        if (explanation.Answer is null)
        {
            _spellings.TryAdd(explanation.Doubt, new(_format, candidates[0].Grain.Type));
            _spellings[explanation.Doubt].Add(question);
        }

        _ambiguous.Add(explanation, answer is null ? example : $"{example}', which is not Identify's '{answer}");
        return null;

        // The candidates exclude the classes that the stored type rules out.
        StateKey? Fit(GrainId grain) =>
            FindState(record, grain) is { } key && candidates.Exists(other => HaveOneClass(key, other)) ? key : null;
    }

    private StateKey? FindState(RecordId record, GrainId grain)
    {
        if (grain.Type.IsDefault || DeclaredStates.LacksArguments(grain.Type) || !scope.Declared.AcceptsKey(grain))
        {
            return null;
        }

        var states = scope.Declared.Of(grain).Where(key => MayUseTable(key) && _format.Locate(key) == record).ToList();
        return states is [var only] ? only : null;
    }

    private bool IsCopied(StateKey key) => list.Storages.Contains(key.Storage);

    // Neither its class nor its connection string proves that a skipped storage uses another table.
    private bool MayUseTable(StateKey key) => IsCopied(key) || scope.Copy.SkippedStorages.Contains(key.Storage);

    private bool HasOneSpelling(GrainId grain) => _format.Respell(grain, scope.Declared) is null;

    private static bool HaveOneClass(StateKey one, StateKey other) =>
        DeclaredStates.WithoutArguments($"{one.Grain.Type}") == DeclaredStates.WithoutArguments($"{other.Grain.Type}");

    private string KindOf(Reading row, StoredType? stored) => _format == RowFormat.Sql && stored is not null
        ? $"{stored.Name}/{DeclaredStates.WithoutArguments(row.State)}"
        : UndeclaredRecords.KindOf(row);

    /// <summary>Returns why a record is ambiguous, and the answer unless that depends on the other records.</summary>
    private (string Doubt, string? Answer) Explain(AmbiguousRecord record)
    {
        var first = record.Candidates[0];
        var types = string.Join(" or ", record.Candidates.Select(grain => $"'{grain.Type}'").Distinct());
        var doubt = $"The state '{record.StateName}' belongs to the grain type {types}";
        if (DeclaredStates.LacksArguments(first.Type))
        {
            return ($"{doubt}, whose generic arguments are not stored",
                $"`Identify = record => record.OfType(\"{first.Type}[[int]]\")` if the argument is always int");
        }

        if (HasOneSpelling(first))
        {
            return (doubt, $"`Identify = record => record.OfType(\"{first.Type}\")` if all have that type");
        }

        if (!record.HasOneType)
        {
            return (doubt, "ExtraGrains to the real IDs, or Identify to a function that finds the type and the key in the state");
        }

        return ($"{doubt}, and the spelling of these keys is not stored", null);
    }

    private void Report()
    {
        foreach (var ((doubt, answer), records) in _ambiguous.Describe())
        {
            list.HasUnknownNames = true;
            log.Problem(
                CopyProblemKind.AmbiguousKey,
                $"The grain ID is ambiguous for {records} in {list}. {doubt}. Set {answer ?? _spellings[doubt].Suggest()}. "
                    + "A wrong answer leaves the real grain empty, so if you cannot tell, add that state's storage to "
                    + "SkippedStorages.");
        }
    }
}
