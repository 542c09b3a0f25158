using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Providers.Tests;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Faults that the checks of a <see cref="TimeoutWorld"/> must find.</summary>
public enum TimeoutBug
{
    None,
    ClearKeepsTimeouts,
    ReplacementKeepsItsBatch,
    PointersAreNeverCleaned,
    CleanupDeletesLivePointers,
    MoverIsEarly,
}

/// <summary>
/// One seeded run in which two activations of each of three grains schedule, replace and cancel timeouts, and clear and erase their
/// states. The clock, the mover and the cleanup act between any two requests, requests and replies are lost, the store fills up,
/// and it is restored. A naive model decides which timeouts must arrive, and which must not.
/// </summary>
internal sealed class TimeoutWorld : IDisposable
{
    private const int Operations = 150;
    private const string StateName = "state";

    private static readonly StateFiles Files = new("shop", "Default");
    private static readonly GrainId[] Grains = [.. Enumerable.Range(0, 3).Select(key => GrainId.Create("session", $"{key}"))];
    private static readonly IActivatorProvider Activators =
        new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<IActivatorProvider>();

    private readonly ChainStore _store = new(ChainLimit.Size, ChainBug.None) { LimitBytes = 60_000 };
    private readonly Dictionary<(GrainId, int), Activation> _activations = [];
    private readonly Random _random;
    private readonly TimeoutBug _bug;
    private readonly IDoozer _client;
    private readonly ServiceProvider _services;
    private readonly StreamAdapter _streams;
    private readonly StateTimeouts _timeouts;
    private readonly DoozerGrainStorage _storage;
    private readonly PointerCleanup _cleanup;
    private ImmutableDictionary<int, Expectation> _model = [];
    private (StoreView View, ImmutableDictionary<int, Expectation> Model)? _backup;
    private DateTimeOffset _now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private Action? _onStateWritten;
    private bool _hasFaults = true;
    private int _lastId;

    public TimeoutWorld(int seed, TimeoutBug bug)
    {
        _random = new(seed);
        _bug = bug;
        _client = ModelClient.Create(CommitAsync, () => ReadAsync(() => _store.View), () => ReadAsync(() => _now));
        _services = WriteWorld.CreateStreamServices(_client);
        _streams = new(_services, StreamApplication.Provider);
        _timeouts = new(() => [(_client.Store, Batches.Files)]);
        _cleanup = new(_client, Batches.Files);
        _storage = new(_client, Files, new CartSerializer(), Activators, TimeProvider.System)
        {
            Belongings = bug == TimeoutBug.ClearKeepsTimeouts ? null : _timeouts,
        };
    }

    private enum Fate
    {
        MustArrive,
        MayArrive,
        MustNotArrive,
        HasArrived,
    }

    public int Refusals { get; private set; }

    public int Canceled => _model.Values.Count(timeout => timeout.Fate == Fate.MustNotArrive);

    public int Arrived => _model.Values.Count(timeout => timeout.Fate == Fate.HasArrived);

    public async Task RunAsync()
    {
        for (var operation = 0; operation < Operations; operation++)
        {
            await TryAsync(ActAsync);
            Disturb();
        }

        _hasFaults = false;
        _now += TimeSpan.FromDays(1);
        await MoveAsync();
        await CleanAsync();
        await CleanAsync();
        Assert.False(_model.Values.Any(timeout => timeout.Fate == Fate.MustArrive), "a timeout is lost");
        Assert.False(_store.View.Walk(Glob.Parse($"{OrleansFiles.Streams}/**")).Any(), "a file is left behind");
    }

    public void Dispose()
    {
        _streams.Dispose();
        _services.Dispose();
    }

    private bool Happens(double probability) => _hasFaults && _random.NextDouble() < probability;

    private void Disturb()
    {
        if (Happens(0.05))
        {
            var ballast = new byte[_random.GetItems([0, 0, 45_000, 53_000, 60_000], 1)[0]];
            _store.Apply(new([], [new(WriteKind.Set, "/ballast", ballast)], []));
        }
        else if (Happens(0.03))
        {
            _backup = (_store.View, _model);
        }
        else if (_backup is { } backup && Happens(0.03))
        {
            _store.Restore(backup.View);
            _model = backup.Model;
            _backup = null;
        }
    }

    private async Task ActAsync()
    {
        var grain = _random.GetItems(Grains, 1)[0];
        var activation = (grain, Happens(0.1) ? 1 : 0);

        // An activation that fails is deactivated.
        if (!_activations.Remove(activation, out var state))
        {
            state = new();
            await _storage.ReadStateAsync(StateName, grain, state.Cart);
        }

        await (Happens(0.1) ? ClearAsync(grain, state) : WriteAsync(grain, state));
        if (!Happens(0.1))
        {
            _activations.Add(activation, state);
        }
    }

    private async Task ClearAsync(GrainId grain, Activation state)
    {
        state.Timeouts.Pointers = null;
        _onStateWritten = () => End(grain, name: null);
        var failure = await Record.ExceptionAsync(() => _storage.ClearStateAsync(StateName, grain, state.Cart));
        Assert.False(failure is DoozerException { IsFull: true }, "a clear needs room");
        if (failure is not null)
        {
            throw failure;
        }

        if (Happens(0.5))
        {
            _onStateWritten = null;
            await _client.Transaction().Delete(Files.Of(grain, StateName)).CommitAsync();
            await _client.PurgeAsync(OrleansFiles.Streams);
        }
    }

    // Orleans merges the commits of a reentrant grain into one write.
    private Task WriteAsync(GrainId grain, Activation state)
    {
        _onStateWritten = null;
        var commits = Enumerable.Range(0, _random.Next(1, 4)).Select(_ => CreateCommit(grain)).ToList();
        var stored = new StoredState(Files.Of(grain, StateName), grain, StateName);
        var target = new CommitTarget(_client, stored.Path, grain, _timeouts, static _ => default) { Known = state.Timeouts };
        var joint = new JointWrite(target, commits, static (_, _) => { });
        return new StateWrite<Cart>(_storage, stored, state.Cart, checks: null, joint).RunAsync(default);
    }

    private StagedCommit CreateCommit(GrainId grain)
    {
        var name = Happens(0.1) ? null : $"name {_random.Next(3)}";
        if (name is not null)
        {
            _onStateWritten += () => End(grain, name);
            if (Happens(0.3))
            {
                return new([], Mark: null, Generation: 0) { Names = [name] };
            }
        }

        _lastId++;
        var id = _lastId;
        var delay = TimeSpan.FromSeconds(_random.Next(60));
        var due = _now + delay;
        _onStateWritten += () => _model = _model.Add(id, new(grain, name, due, Fate.MustArrive));
        var batch = new OutgoingBatch(_streams, _random.Next(StreamFiles.QueueCount), BitConverter.GetBytes(id), Cause: null)
        {
            Name = name,
            Time = Happens(0.5) ? new(Delay: delay) : new(Instant: due),
        };
        return new([batch], Mark: null, Generation: 0) { Names = name is null ? [] : [name] };
    }

    /// <summary>Ends a grain's timeout of one name, or all that have a name.</summary>
    private void End(GrainId grain, string? name)
    {
        foreach (var (id, timeout) in _model)
        {
            if (timeout is { Fate: Fate.MustArrive, Name: not null } && timeout.Grain == grain && (name ?? timeout.Name) == timeout.Name)
            {
                _model = _model.SetItem(id, timeout with { Fate = _now < timeout.Due ? Fate.MustNotArrive : Fate.MayArrive });
            }
        }
    }

    private async Task MoveAsync()
    {
        var grace = _bug == TimeoutBug.MoverIsEarly ? TimeSpan.FromSeconds(-1) : TimeSpan.Zero;
        await new DelayedMover(_client, Batches.Files).RunAsync(grace, default);
    }

    private Task CleanAsync() => _bug == TimeoutBug.PointersAreNeverCleaned ? Task.CompletedTask : _cleanup.RunAsync(default);

    // The checks throw another kind of exception.
    private async Task TryAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure) when (failure is DoozerException or InconsistentStateException)
        {
            // A request was lost, or another activation has written the state.
        }
        catch (OrleansException refusal) when (refusal.InnerException is DoozerException { IsFull: true })
        {
            Refusals++;
        }
    }

    private async Task InterleaveAsync()
    {
        if (Happens(0.2))
        {
            _now += TimeSpan.FromMilliseconds(_random.Next(10_000));
        }

        if (Happens(0.08))
        {
            await TryAsync(Happens(0.5) ? MoveAsync : CleanAsync);
        }
    }

    private async Task<T> ReadAsync<T>(Func<T> read)
    {
        var result = read();
        await InterleaveAsync();
        return Happens(0.01) ? throw new DoozerUnavailableException("lost") : result;
    }

    private async Task<TransactionResult> CommitAsync(DoozerTransaction transaction)
    {
        await ReadAsync(() => 0);
        if (!transaction.TouchesControl && _store.Check(transaction) is { } problem)
        {
            throw new DoozerException(DoozerErrorCode.LimitExceeded, problem) { IsFull = true };
        }

        var writesState = transaction.Then.Any(write => DoozerPath.IsAtOrBelow(write.Path, OrleansFiles.States));
        var result = _store.Apply(transaction with { Then = [.. Distort(transaction.Then, writesState)] });
        if (result.Succeeded && writesState)
        {
            _onStateWritten?.Invoke();
        }

        Deliver();
        return Happens(0.02) ? throw new DoozerOutcomeUnknownException("lost") : result;
    }

    private IEnumerable<DoozerWrite> Distort(DoozerWrite[] writes, bool writesState)
    {
        if (_bug == TimeoutBug.ReplacementKeepsItsBatch && writesState)
        {
            writes = Array.FindAll(writes, write => write.Kind != WriteKind.Delete || !DelayedBatches.Contains(write.Path));
        }

        if (_bug == TimeoutBug.CleanupDeletesLivePointers && writes.All(write => TimeoutPointer.Contains(write.Path)))
        {
            var pointers = _store.View.Walk(Glob.Parse(TimeoutPointer.GlobOf(Batches.Files)));
            writes = [.. pointers.Select(file => new DoozerWrite(WriteKind.Delete, file.Path))];
        }

        // This store has no members, and so no format with expiring files.
        return writes.Select(write => write with { Lease = default });
    }

    private void Deliver()
    {
        foreach (var file in _store.View.Walk(Glob.Parse($"{Batches.Files.Root}/?/*")))
        {
            var id = BitConverter.ToInt32(file.Value.Span);
            var timeout = _model[id];
            Assert.False(timeout.Fate == Fate.MustNotArrive, "a canceled timeout has arrived");
            Assert.False(timeout.Fate == Fate.HasArrived, "a timeout has arrived twice");
            Assert.False(_now < timeout.Due, "a timeout is early");
            _model = _model.SetItem(id, timeout with { Fate = Fate.HasArrived });
            _store.Apply(new([], [new(WriteKind.Delete, file.Path)], []));
        }
    }

    private sealed class Activation
    {
        public GrainState<Cart> Cart { get; } = new();

        public KnownTimeouts Timeouts { get; } = new();
    }

    private sealed record Expectation(GrainId Grain, string? Name, DateTimeOffset Due, Fate Fate);
}
