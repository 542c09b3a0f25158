using System.Text;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Views.Tests;

/// <summary>Faults that the checks of a <see cref="ViewWorld"/> must find.</summary>
public enum ViewBug
{
    None,
    RevisionIsCached,
    PurgedChangeIsIgnored,
    SuccessorIsNotAwaited,
    PurgesMustPause,
    FenceHasNoCondition,
}

/// <summary>
/// One seeded run in which the grains of three silos take, release and query a few values, through lost requests, a short history,
/// purges, damaged states, restarts and restores. Each answer must equal the store at a revision that is not older than its query,
/// no two states may have one value, and every view must become current after the faults.
/// </summary>
internal sealed class ViewWorld
{
    private const int FaultyTicks = 1500;
    private const string Damaged = "damaged";
    private const string StateName = "state";

    private static readonly StateFiles Files = new("shop", "Default");
    private static readonly StateSource Source = new(Files, GrainType.Create("shop/account"), StateName);
    private static readonly ValueCodec Codec = ValueCodec.Create();
    private static readonly GrainId[] Grains =
    [
        .. Enumerable.Range(0, 8).Select(number => GrainId.Create(Source.Type, new string('k', number < 2 ? 300 : 1) + number)),
    ];

    private readonly List<TaskCompletionSource> _steps = [];
    private readonly List<Task> _flows = [];
    private readonly UniqueKey[] _silos;
    private readonly ViewStore _store;
    private StoreView? _backup;
    private bool _hasFaults = true;

    public ViewWorld(int seed, ViewBug bug)
    {
        Random = new(seed);
        Bug = bug;
        _store = new(this);
        _silos = [StartSilo(), StartSilo(), StartSilo()];
    }

    public Random Random { get; }

    public ViewBug Bug { get; }

    public int Answers { get; private set; }

    public int Refusals { get; private set; }

    public int SkippedChanges => _store.SkippedChanges;

    public void Run()
    {
        // Continuations run on this thread only if it has no context.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            for (var tick = 0; tick < FaultyTicks; tick++)
            {
                Act();
                RunStep();
            }

            _hasFaults = false;
            _store.KeepErasing(Files.Of(GrainId.Create(Source.Type, "erased"), StateName));
            _flows.AddRange(_silos.Select(QueryAsync));
            for (var tick = 0; _flows.Count > 0; tick++)
            {
                Assert.True(tick < 100_000, "a view never becomes current");
                RunStep();
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    public bool Happens(double probability) => _hasFaults && Random.NextDouble() < probability;

    /// <summary>Suspends a flow until the scheduler picks it.</summary>
    public Task StepAsync()
    {
        var step = new TaskCompletionSource();
        _steps.Add(step);
        return step.Task;
    }

    private static DoozerWrite[] WritesOf(GrainId grain, string? value)
    {
        var path = Files.Of(grain, StateName);
        var state = value is null
            ? new DoozerWrite(WriteKind.Delete, path)
            : new(WriteKind.Set, path, Encoding.UTF8.GetBytes(value));
        return OrleansFiles.FindNameRecord(path) is { } record
            ? [new(state.Kind, record, NameRecord.Format(grain, StateName)), state]
            : [state];
    }

    private static IEnumerable<(string Name, string Value)> StatesOf(StoreView view) =>
        view.Walk(Source.Glob).Select(file => (Source.NameOf(file.Path), file.Text));

    private static string Deserialize(ReadOnlyMemory<byte> plain) =>
        Encoding.UTF8.GetString(plain.Span) is not Damaged and var value ? value : throw new FormatException(Damaged);

    private UniqueKey StartSilo()
    {
        var rows = new RowProjector(Source, _store, Codec, Deserialize, static (grain, state) => (grain, (string)state));
        var view = new ViewFollower("the view", Source, new(Source, _store, rows), _store.Time, step => step());
        return new("value", view, state => (string?)state);
    }

    private void RunStep()
    {
        if (_steps.Count > 0)
        {
            var index = Random.Next(_steps.Count);
            var step = _steps[index];
            _steps.RemoveAt(index);
            step.SetResult();
        }

        _flows.Find(static flow => flow.IsFaulted)?.GetAwaiter().GetResult();
        _flows.RemoveAll(static flow => flow.IsCompleted);
    }

    private void Act()
    {
        var silo = Random.Next(_silos.Length);
        var grain = Random.GetItems(Grains, 1)[0];
        if (_flows.Count < 6 && Happens(0.1))
        {
            _flows.Add(Random.Next(3) == 0 ? QueryAsync(_silos[silo]) : WriteAsync(_silos[silo], grain));
        }
        else if (Happens(0.01))
        {
            _store.Commit(new([], WritesOf(grain, Happens(0.1) ? Damaged : null), []));
        }
        else if (Happens(0.01))
        {
            _store.Purge(Happens(0.1) ? "/grain" : DoozerPath.Parent(Files.Of(grain, StateName)));
        }
        else if (Happens(0.02))
        {
            _store.Commit(new([], WritesOf(GrainId.Create("shop/accounts", "other"), "0"), []));
        }
        else if (Happens(0.002))
        {
            _silos[silo] = StartSilo();
        }
        else if (Happens(0.002))
        {
            _store.Restore(_backup ?? _store.View);
            _backup = null;
        }
        else if (Happens(0.005))
        {
            _backup = _store.View;
        }
    }

    // The follower completes its tasks on the thread pool, so they are polled.
    private async Task<ViewTable?> CatchUpAsync(UniqueKey silo)
    {
        var acknowledged = _store.View.Revision;
        var round = silo.View.CatchUpAsync(default);
        while (!round.IsCompleted)
        {
            await StepAsync();
        }

        if (round.Exception?.InnerException is DoozerUnavailableException)
        {
            return null;
        }

        var table = await round;
        var state = _store.StateAt(table.Revision);
        Assert.True(state is not null, "an answer is inside a transaction");
        var rows = table.Entries.Select(entry => (entry.Name, entry.Key!))
            .Concat(table.Unreadable.Keys.Select(name => (name, Damaged)));
        Assert.True(table.Revision >= acknowledged && rows.ToHashSet().SetEquals(StatesOf(state)), "a row is stale");
        Assert.All(table.Entries, entry => Assert.Equal(entry, Assert.Single(table.Find(entry.Key!))));
        Assert.All(table.Entries, entry => Assert.Contains((GrainId)entry.Row, Grains));
        Answers++;
        return table;
    }

    private async Task QueryAsync(UniqueKey silo)
    {
        while (await CatchUpAsync(silo) is null)
        {
            await StepAsync();
        }
    }

    private async Task WriteAsync(UniqueKey silo, GrainId grain)
    {
        var state = new StoredState(Files.Of(grain, StateName), grain, StateName);
        var holder = new object();
        var stored = _store.View.GetEntry(state.Path);
        var expected = stored?.Revision ?? Revision.Missing;
        silo.RememberRead(holder, expected, stored?.Text);
        var value = $"{Random.Next(6)}";
        List<DoozerCompare> fences = [];
        if (silo.MayTake(holder, expected, value))
        {
            if (await CatchUpAsync(silo) is not { } table || !TryDecide(table))
            {
                return;
            }
        }

        await StepAsync();
        var transaction = new DoozerTransaction(
            [new(state.Path, CompareKind.At, expected), .. fences],
            [.. fences.Select(static fence => new DoozerWrite(WriteKind.Set, fence.Path)), .. WritesOf(grain, value)],
            []);
        _store.Commit(Bug == ViewBug.FenceHasNoCondition ? transaction with { If = [transaction.If[0]] } : transaction);
        Assert.True(StatesOf(_store.View).Count(each => each.Value == value) <= 1, "a value is duplicated");

        bool TryDecide(ViewTable table)
        {
            try
            {
                fences = silo.Decide(table, state, expected, value) is { } fence ? [fence] : [];
                return true;
            }
            catch (OrleansException refusal)
            {
                var isJustified = refusal is DuplicateKeyException ? table.Find(value).Any() : !table.Unreadable.IsEmpty;
                Assert.True(isJustified, refusal.Message);
                Refusals++;
                return false;
            }
        }
    }
}
