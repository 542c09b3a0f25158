using System.Text;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Directories;

namespace Orleans.Doozer.Views.Tests;

/// <summary>The product's state machine and history. Other requests pass each request, which can also be lost.</summary>
internal sealed class ViewStore : IViewStore
{
    private const int LongHistory = 10_000;

    private readonly ViewWorld _world;
    private readonly StateMachineOptions _options;
    private readonly Dictionary<Revision, StoreView> _states = [];
    private StateMachine _machine;
    private long _restores;
    private ReadStatus? _earlierStatus;
    private string? _erasedPath;

    public ViewStore(ViewWorld world)
    {
        _world = world;
        _options = new() { History = world.Random.GetItems([12, 60, LongHistory], 1)[0] };
        _machine = new(_options);
        _states[View.Revision] = View;
    }

    public FakeTimeProvider Time { get; } = new();

    public StoreView View => _machine.Current;

    public int SkippedChanges { get; private set; }

    /// <summary>Returns the state after a transaction, or null for a revision inside one.</summary>
    public StoreView? StateAt(Revision revision) => _states.GetValueOrDefault(revision);

    public Revision? Commit(DoozerTransaction transaction)
    {
        var command = CommandCodec.Encode(new Command(null, transaction));
        var outcome = Assert.Single(_machine.Apply(_machine.Applied.Next, BatchCodec.Encode([command], timeMs: 1)));
        Assert.True(outcome.Error is DoozerErrorCode.None or DoozerErrorCode.RevisionMismatch, $"{outcome.Error}");
        _states[View.Revision] = View;
        return outcome.Error == DoozerErrorCode.None ? outcome.Revision : null;
    }

    public void Purge(string path) =>
        Commit(new([], [new(WriteKind.Set, ControlPaths.PurgedVersions, Encoding.UTF8.GetBytes(path))], []));

    /// <summary>Writes, deletes and purges a state before each further request, unless that would overrun the history.</summary>
    public void KeepErasing(string path) => _erasedPath = _options.History == LongHistory ? path : null;

    public void Restore(StoreView backup)
    {
        _restores++;
        _machine = StateMachine.CreateGenesis([], _options, Backup.CreateSuccessor(backup, _restores * 1_000_000_000, []).View);
        _states[View.Revision] = View;
    }

    public Task<ReadStatus> ReadStatusAsync(CancellationToken cancellationToken) => AnswerAsync(() =>
    {
        var earlier = _earlierStatus;
        _earlierStatus = new(default, null, View.Revision, 0, $"{_restores}");
        return (_world.Bug == ViewBug.RevisionIsCached ? earlier : null) ?? _earlierStatus.Value;
    });

    public Task<ChangePage> ReadChangesAsync(string glob, Revision from, string? cluster, CancellationToken cancellationToken) =>
        AnswerAsync(() =>
        {
            var range = Read(glob, from);
            if (range.TooLate || cluster != $"{_restores}")
            {
                throw new DoozerTooLateException("compacted or restored");
            }

            Assert.True(range.Next > from || _world.Bug != ViewBug.None, "a view waits for a future revision");
            SkippedChanges += range.Events.Count(IsPurged);
            return Inject(ChangePage.Of(new(range.StatusOf(_machine, from), [.. range.Events], range.Next)
            {
                CompleteThrough = _machine.History.LastTransactionEndBefore(range.Next),
            }));
        });

    public Task<DoozerPage> ReadPageAsync(string glob, string? after, Revision revision, CancellationToken cancellationToken) =>
        AnswerAsync(() =>
        {
            var limit = _world.Random.Next(1, 5);
            var pattern = Glob.Parse(glob);
            var scope = ReadScope.Of(pattern) with { After = after, OmitsErased = true };
            var files = ViewAt(scope, revision).Walk(pattern, after).Take(limit + 1).ToArray();
            return new DoozerPage([.. files.Take(limit)], revision, files.Length > limit);
        });

    public Task<DoozerEntry?> GetAsync(string path, Revision revision, CancellationToken cancellationToken) =>
        AnswerAsync(() => ViewAt(new(path), revision).GetEntry(path));

    private static bool IsPurged(DoozerEvent change) => change.Kind == DoozerEventKind.Purged;

    private ChangePage Inject(ChangePage page) => _world.Bug switch
    {
        _ when !page.Changes.Any(IsPurged) => page,
        ViewBug.PurgedChangeIsIgnored => page with { Changes = [.. page.Changes.Where(change => !IsPurged(change))] },
        ViewBug.SuccessorIsNotAwaited => page with { Needed = page.Last },
        ViewBug.PurgesMustPause when _erasedPath is not null => page with { Needed = page.Needed.Next },
        _ => page,
    };

    private void Erase()
    {
        if (_erasedPath is { } path)
        {
            Commit(new([], [new(WriteKind.Set, path, "erased"u8.ToArray())], []));
            Commit(new([], [new(WriteKind.Delete, path)], []));
            Purge(DoozerPath.Parent(path));
        }
    }

    private StoreView ViewAt(ReadScope scope, Revision revision)
    {
        var erased = ErasedFiles.Find(_machine.History, scope, revision);
        return _machine.History.TryGetView(revision, out var view)
            ? erased.RemoveFrom(view)
            : throw new DoozerTooLateException("compacted");
    }

    private HistoryRange Read(string glob, Revision from)
    {
        // No reader can keep up if its pages are shorter than what is written between two of them.
        var limit = _erasedPath is null ? _world.Random.Next(1, 5) : 1000;
        var pattern = Glob.Parse(glob);
        var range = HistoryRange.ReadAsync(
            _machine, from, View.Revision, limit, path => pattern.IsMatch(path), Time, default, includesPurged: true);
        return range.IsCompleted ? range.Result : throw new InvalidOperationException("the scan has left the simulation's thread");
    }

    private async Task<T> AnswerAsync<T>(Func<T> read)
    {
        await _world.StepAsync();
        Erase();
        var result = read();
        await _world.StepAsync();
        return _world.Happens(0.01) ? throw new DoozerUnavailableException("lost") : result;
    }
}
