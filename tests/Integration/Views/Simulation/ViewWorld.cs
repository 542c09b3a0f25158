using System.Text;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Providers.Tests;
using Orleans.Storage;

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
    OnlyOneFenceIsWritten,
}

/// <summary>
/// One seeded run in which the grains of three silos take, release and query a few values of two keys, through lost requests, a
/// short history, purges, unreadable states, restarts and restores. Each answer must equal the store at a revision that is not
/// older than its query, no two states may have one value of a key, and every view must become current after the faults.
/// </summary>
internal sealed class ViewWorld
{
    private const int FaultyTicks = 1500;
    private const int Keys = 2;
    private const string StateName = "state";

    private static readonly StateFiles Files = new("shop", "Default");
    private static readonly StateSource Source = new(Files, GrainType.Create("shop/account"), StateName);
    private static readonly ValueCodec Codec = ValueCodec.Create();
    private static readonly string[] Unreadable = [TextStates.Damaged, TextStates.Unexpected];
    private static readonly GrainId[] Grains =
    [
        .. Enumerable.Range(0, 8).Select(number => GrainId.Create(Source.Type, new string('k', number < 2 ? 300 : 1) + number)),
    ];

    private readonly List<TaskCompletionSource> _steps = [];
    private readonly List<Task> _flows = [];
    private readonly StateCheck[][] _silos;
    private readonly ViewStore _store;
    private readonly IDoozer _client;
    private StoreView? _backup;
    private ViewTable _lastAnswer = ViewTable.Empty;
    private bool _hasFaults = true;

    public ViewWorld(int seed, ViewBug bug)
    {
        Random = new(seed);
        Bug = bug;
        _store = new(this);
        _client = ModelClient.Create(CommitAsync, () => Task.FromResult(_store.View));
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
            _flows.AddRange(_silos.SelectMany(silo => silo).Select(QueryAsync));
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

    // A state has a digit for each key. An unreadable state stands for itself.
    private static string ValueOf(string state, int key) => state.Length == Keys ? $"{key}:{state[key]}" : state;

    private static IEnumerable<(string Name, string Value)> StatesOf(StoreView view, int key) =>
        view.Walk(Source.Glob).Select(file => (Source.NameOf(file.Path), ValueOf(file.Text, key)));

    private StateCheck[] StartSilo() => [.. Enumerable.Range(0, Keys).Select(StartKey)];

    private StateCheck StartKey(int key)
    {
        var rows = new RowProjector(Source, _store, Codec, new TextStates(), Project);
        var view = new ViewFollower("the view", Source, new(Source, _store, rows), _store.Time, step => step());
        return new(view, Project, new($"{key}", view) { CatchUpAsync = _ => CatchUpAsync(view, key) });

        (object?, string?) Project(GrainId grain, object? state) => (grain, ValueOf(TextStates.Accept(state), key));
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
            _flows.Add(Random.Next(3) == 0 ? QueryAsync(_silos[silo][Random.Next(Keys)]) : WriteAsync(_silos[silo], grain));
        }
        else if (Happens(0.01))
        {
            _store.Commit(new([], WritesOf(grain, Happens(0.2) ? Random.GetItems(Unreadable, 1)[0] : null), []));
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
    private async Task<ViewTable> CatchUpAsync(ViewFollower view, int key)
    {
        var acknowledged = _store.View.Revision;
        var round = view.CatchUpAsync(default);
        while (!round.IsCompleted)
        {
            await StepAsync();
        }

        var table = await round;
        var state = _store.StateAt(table.Revision);
        Assert.True(state is not null, "an answer is inside a transaction");
        var unreadable = table.Unreadable.Keys.Select(
            name => (name, table.Undecoded.Contains(name) ? TextStates.Damaged : TextStates.Unexpected));
        var rows = table.Entries.Select(entry => (entry.Name, entry.Key!)).Concat(unreadable);
        Assert.True(table.Revision >= acknowledged && rows.ToHashSet().SetEquals(StatesOf(state, key)), "a row is stale");
        Assert.All(table.Entries, entry => Assert.Equal(entry, Assert.Single(table.Find(entry.Key!))));
        Assert.All(table.Entries, entry => Assert.Contains((GrainId)entry.Row, Grains));
        Answers++;
        _lastAnswer = table;
        return table;
    }

    private async Task QueryAsync(StateCheck check)
    {
        while (true)
        {
            try
            {
                await check.Key!.CatchUpAsync(default);
                return;
            }
            catch (DoozerUnavailableException)
            {
                await StepAsync();
            }
        }
    }

    private async Task WriteAsync(StateCheck[] silo, GrainId grain)
    {
        var state = new StoredState(Files.Of(grain, StateName), grain, StateName);
        var holder = new object();
        var stored = _store.View.GetEntry(state.Path);
        if (stored is not null)
        {
            StateChecks.RememberRead([.. silo], grain, holder, stored.Revision, stored.Text);
        }

        var text = $"{Random.Next(10)}{Random.Next(10)}";
        var values = StateChecks.Evaluate([.. silo], state, text, static (cause, _, _) => throw cause);
        var etag = new EtagPart(_client, Codec, state, new(stored?.Revision.ToString()), encrypts: false);
        var value = new ValuePart(etag, Codec, Encoding.UTF8.GetBytes(text), static (_, _) => false);
        try
        {
            await WriteLoop.CommitAsync(
                _client, [etag, value, new NameRecordPart(etag, Codec), new FencePart(_client, etag, holder, values)], default);
        }
        catch (DuplicateKeyException refusal)
        {
            Assert.NotEmpty(_lastAnswer.Find(ValueOf(text, refusal.KeyName[0] - '0')));
            Refusals++;
        }
        catch (Exception failure) when (failure is InconsistentStateException or DoozerUnavailableException)
        {
            // Another flow has changed the state, or a request was lost.
        }
        catch (OrleansException)
        {
            Assert.NotEmpty(_lastAnswer.Unreadable);
        }
    }

    private async Task<TransactionResult> CommitAsync(DoozerTransaction transaction)
    {
        await StepAsync();
        var revision = _store.Commit(Bug switch
        {
            ViewBug.FenceHasNoCondition => transaction with { If = [transaction.If[0]] },
            ViewBug.OnlyOneFenceIsWritten when transaction.If.Length > Keys => transaction with { Then = transaction.Then[1..] },
            _ => transaction,
        });
        var values = Enumerable.Range(0, Keys).SelectMany(key => StatesOf(_store.View, key)).Select(each => each.Value);
        Assert.True(
            values.Where(value => !Unreadable.Contains(value)).CountBy(value => value).All(each => each.Value == 1),
            "a value is duplicated");
        return new(revision is not null, revision ?? _store.View.Revision, []);
    }
}
