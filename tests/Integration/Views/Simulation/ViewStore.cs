using System.Text;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Directories;

namespace Orleans.Doozer.Views.Tests;

/// <summary>The product's state machine and history. Other requests pass each request, which can also be lost.</summary>
internal sealed class ViewStore : IViewStore
{
    private readonly ViewWorld _world;
    private readonly StateMachineOptions _options;
    private readonly Dictionary<Revision, StoreView> _states = [];
    private StateMachine _machine;
    private long _restores;
    private ReadStatus? _earlierStatus;

    public ViewStore(ViewWorld world)
    {
        _world = world;
        _options = new() { History = world.Random.GetItems([12, 60, 10_000], 1)[0] };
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

    public Task<ChangePage> ReadChangesAsync(string glob, Revision from, ReadStatus last, CancellationToken cancellationToken) =>
        AnswerAsync<ChangePage>(() =>
        {
            var range = Read(glob, from, last.Revision);
            if (!range.TooLate)
            {
                return new(range.Events, new(range.Next.Value - 1));
            }

            if (Read(ControlPaths.PurgedVersions, from, View.Revision).Events.Count == 0)
            {
                throw new DoozerTooLateException("compacted");
            }

            var paths = new List<(Revision Revision, string Path)>();
            _machine.History.ReadPaths(from, 1, paths);
            Assert.True(Glob.Parse(glob).IsMatch(paths[0].Path), "an unrelated revision takes a request of its own");
            SkippedChanges++;
            return new([], from, IsPurged: _world.Bug != ViewBug.PurgedChangeIsIgnored);
        });

    public Task<DoozerPage> ReadPageAsync(string glob, string? after, Revision revision, CancellationToken cancellationToken) =>
        AnswerAsync(() =>
        {
            var limit = _world.Random.Next(1, 5);
            var pattern = Glob.Parse(glob);
            var files = ViewAt(pattern.Scope, revision).Walk(pattern, after).Take(limit + 1).ToArray();
            return new DoozerPage([.. files.Take(limit)], revision, files.Length > limit);
        });

    public Task<DoozerEntry?> GetAsync(string path, Revision revision, CancellationToken cancellationToken) =>
        AnswerAsync(() => ViewAt(path, revision).GetEntry(path));

    private StoreView ViewAt(string scope, Revision revision)
    {
        if (_machine.History.FindLastPurged(scope, revision.Next) is not null
            || !_machine.History.TryGetView(revision, out var view))
        {
            throw new DoozerTooLateException("purged or compacted");
        }

        return view;
    }

    private HistoryRange Read(string glob, Revision from, Revision last)
    {
        var pattern = Glob.Parse(glob);
        var range = HistoryRange.ReadAsync(
            _machine, from, last, _world.Random.Next(1, 5), path => pattern.IsMatch(path), Time, default);
        return range.IsCompleted ? range.Result : throw new InvalidOperationException("the scan has left the simulation's thread");
    }

    private async Task<T> AnswerAsync<T>(Func<T> read)
    {
        await _world.StepAsync();
        var result = read();
        await _world.StepAsync();
        return _world.Happens(0.01) ? throw new DoozerUnavailableException("lost") : result;
    }
}
