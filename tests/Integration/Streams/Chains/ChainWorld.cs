using System.Collections.Immutable;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Streams;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Faults that the checks of a <see cref="ChainWorld"/> must find.</summary>
public enum ChainBug
{
    None,
    CeilingsByPlaceInTheQueue,
    RefusalIsAFailure,
    HandlerCountsAsPublisher,
    RetryAppends,
    CleanupIgnoresFailedBatches,
    ListIsIgnored,
    MoveIsUnconditional,
    MoverClockIsAhead,
    MoveNeedsRoom,
    TimeoutIsUnconditional,
    CleanupTakesALivePointer,
    PointersAreNotCleaned,
}

/// <summary>
/// One seeded run in which publishers fill a store, and a graph of subscribers drains it through crashes, failures, retries,
/// restores and encryption. It checks that each event is applied once, that a retry skips the subscribers that had finished, that
/// every refusal follows a warning and fails no batch, and that only growth beyond the stated one needs an operator. Two
/// silos compete to move the delayed batches, which must be neither early nor refused. Some are named timeouts: one that is
/// replaced, canceled or cleared before its due time must not be delivered, and no pointer may remain.
/// </summary>
internal sealed class ChainWorld
{
    private const int FaultyTicks = 80;
    private const int MaxTicks = 10_000;

    // A plain handler that lacks room for its second event repeats its first, which looks like progress. Beyond the stated
    // growth, the operator therefore also adds room after this long.
    private const int PatientTicks = 2_000;

    // A batch fails within 3 s, its cause is recorded within 7 s, and a reader finds a returned batch within 10 s.
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(15);

    // Readers that keep up with a publisher never let it fill the store, so it also stops at this time.
    private static readonly TimeSpan PublishingTime = TimeSpan.FromSeconds(100);
    private static readonly Glob StreamFilesGlob = Glob.Parse($"{Batches.Files.Root}/**");

    private readonly List<TaskCompletionSource> _steps = [];
    private readonly List<Task> _flows = [];
    private readonly ChainGraph _graph;
    private readonly ChainReader[] _readers;
    private readonly bool _exceedsGrowth;
    private readonly bool _hasFaults;
    private readonly double _outages;
    private readonly double _crashes;
    private readonly double _restores;
    private readonly double _encryptions;
    private readonly double _publications;
    private readonly double _delays;
    private readonly Task[] _moving = [Task.CompletedTask, Task.CompletedTask];
    private readonly PointerCleanup _pointers;
    private Ledger _ledger = new([], [], [], [], []);
    private (StoreView View, Ledger Ledger)? _backup;
    private Task _publishing = Task.CompletedTask;
    private Task _cleaning = Task.CompletedTask;
    private Task _repairing = Task.CompletedTask;
    private TimeSpan _progressAt;
    private bool _areFaultsOn;

    public ChainWorld(int seed, ChainBug bug)
    {
        Bug = bug;
        Random = new(seed);
        _exceedsGrowth = Random.Next(12) == 0;
        _hasFaults = Random.Next(4) > 0;
        _graph = _exceedsGrowth
            ? ChainGraph.Draw(Random, 5 * Ceiling.StreamGrowth, 15 * Ceiling.StreamGrowth, !_hasFaults)
            : ChainGraph.Draw(Random, 0.7 * Ceiling.StreamGrowth, Ceiling.StreamGrowth, !_hasFaults);
        Store = new((ChainLimit)Random.Next(3), bug);
        Client = SteppedClient.Create(this);
        Application = new(this, _graph);
        _pointers = new(Client, Batches.Files);
        LostRequests = Draw(0.02);
        FailedHandlers = Draw(0.3);
        _outages = Draw(0.015);
        _crashes = Draw(0.05);
        _restores = Draw(0.03);
        _encryptions = Draw(0.5);
        _publications = Random.Next(3) == 0 ? 1 : 0;
        _delays = Random.GetItems([0, 0.2, 0.9], 1)[0];
        _readers = [.. Enumerable.Range(0, ChainApplication.Queues).Select(queue => new ChainReader(this, queue))];
    }

    public static ValueCodec Codec { get; } = ValueCodec.Create(Batches.Keys);

    public ChainBug Bug { get; }

    public Random Random { get; }

    public ChainStore Store { get; }

    public IDoozer Client { get; }

    public ChainApplication Application { get; }

    public TimeSpan Now { get; private set; }

    /// <summary>Gets the time that the store reports to the silos which move delayed batches.</summary>
    public DateTimeOffset MoverTime => Bug == ChainBug.MoverClockIsAhead ? Time.AddSeconds(1) : Time;

    public double LostRequests { get; }

    public double FailedHandlers { get; }

    public int Effects => _ledger.Effects.Count;

    public int Retries { get; private set; }

    public int Stalls { get; private set; }

    public int Moves { get; private set; }

    /// <summary>Gets the number of timeouts that were replaced, canceled or cleared before they were due.</summary>
    public int Cancellations { get; private set; }

    private DateTimeOffset Time => DateTimeOffset.UnixEpoch + Now;

    public void Run()
    {
        // Without a context, a completed step continues its flow at once, on this thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            Fill();
            Drain();
            CheckEnd();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    public bool Happens(double probability) => _areFaultsOn && Random.NextDouble() < probability;

    /// <summary>Returns when a commit's batch is due, or null if it is not delayed.</summary>
    public DateTimeOffset? DrawDue() => Random.NextDouble() < _delays ? Time.AddMilliseconds(Random.Next(1, 4000)) : null;

    /// <summary>Suspends a flow until the scheduler picks it.</summary>
    public Task StepAsync()
    {
        var step = new TaskCompletionSource();
        _steps.Add(step);
        return step.Task;
    }

    public Task Start(Func<Task> flow)
    {
        var task = flow();
        _flows.Add(task);
        return task;
    }

    /// <summary>Injects the bugs that change a transaction of the product.</summary>
    public DoozerTransaction Distort(DoozerTransaction transaction)
    {
        var isRetry = transaction.If is [var first, ..] && StreamPath.TryParse(first.Path) is { IsFailed: true };
        if (Bug == ChainBug.RetryAppends && isRetry)
        {
            return transaction with { Then = Array.ConvertAll(transaction.Then, AsAppend) };
        }

        if (Bug == ChainBug.MoveIsUnconditional && DelayedBatches.IsMove(transaction))
        {
            return transaction with { If = [] };
        }

        return transaction;

        static DoozerWrite AsAppend(DoozerWrite write) => write.Kind == WriteKind.Set && StreamPath.IsQueued(write.Path)
            ? new(WriteKind.Append, DoozerPath.Parent(write.Path), write.Value)
            : write;
    }

    public TransactionResult Apply(DoozerTransaction transaction)
    {
        var result = Store.Apply(transaction);
        if (!result.Succeeded)
        {
            return result;
        }

        var owner = transaction.Then.FirstOrDefault(write => ChainTimeouts.States.Contains(write.Path));
        foreach (var write in transaction.Then)
        {
            Record(write, mayCancel: owner is not null);
        }

        if (owner is not null)
        {
            RecordTimeouts(owner.Path, owner.Value.Span[0], transaction.Then);
        }

        return result;
    }

    public void OnRefused(DoozerTransaction transaction)
    {
        Assert.True(Store.HasWarning, "a write is refused without a warning");
        var isCurrent = transaction.If.All(condition => Store.View.Stat(condition.Path).Revision == condition.Revision);
        Assert.False(DelayedBatches.IsMove(transaction) && isCurrent, "the move of a delayed batch is refused");
    }

    public void OnReceived(Role role, int number)
    {
        Assert.False(_ledger.Canceled.Contains(number), "a canceled timeout is delivered");
        if (!_ledger.Effects.Contains((role.Name, number)))
        {
            _progressAt = Now;
            _ledger = _ledger with { Effects = _ledger.Effects.Add((role.Name, number)) };
        }
    }

    public void OnMoved(string batch, Revision revision, IEnumerable<GrainId> finished)
    {
        foreach (var grain in finished.Where(grain => !_ledger.Finished.ContainsKey((batch, grain))))
        {
            _ledger = _ledger with { Finished = _ledger.Finished.Add((batch, grain), revision) };
        }
    }

    public void OnCalled(GrainId grain, DoozerStreamBatch batch) => Assert.False(
        _ledger.Finished.TryGetValue((batch.Path!, grain), out var moved) && batch.FileRevision > moved.Value,
        "a retry reaches a subscriber that had finished");

    private double Draw(double probability) => Random.Next(2) == 0 && _hasFaults ? probability : 0;

    private void Record(DoozerWrite write, bool mayCancel)
    {
        if (write.Kind == WriteKind.Delete && StreamPath.IsQueued(write.Path))
        {
            _progressAt = Now;
        }

        if (write.Kind == WriteKind.Delete && !mayCancel && StreamPath.TryParse(write.Path)?.Due is { } due)
        {
            Assert.True(due <= Time, "a delayed batch is early");
            _progressAt = Now;
            Moves++;
        }

        if (write.Kind == WriteKind.Set && Application.Roles.FirstOrDefault(role => role.StatePath == write.Path) is { } owner)
        {
            var number = BitConverter.ToInt32(write.Value.Span);
            Assert.False(_ledger.Effects.Contains((owner.Name, number)), "an event is applied twice");
            OnReceived(owner, number);
        }

        var path = write.Kind == WriteKind.Append ? DoozerWrite.AppendedPath(write.Path, default) : "";
        var isPublication = StreamPath.IsQueued(path) || DelayedBatches.Contains(path);
        if (isPublication && Batches.Decoder.TryRead(new(path, write.Value, new(1)), out var batch, out _))
        {
            var stage = ChainApplication.StageOf(batch.StreamId);
            var events = ChainApplication.NumbersOf(batch).Select(number => (stage, number));
            _ledger = _ledger with { Published = _ledger.Published.Union(events) };
        }
    }

    private void RecordTimeouts(string state, byte name, DoozerWrite[] writes)
    {
        var isClear = name == ChainTimeouts.AllNames;
        var ended = _ledger.Timeouts.FindAll(each => each.State == state && (isClear || each.Name == name));
        foreach (var timeout in ended)
        {
            // A timeout that is already due may be delivered or not.
            _ledger = _ledger with
            {
                Timeouts = _ledger.Timeouts.Remove(timeout),
                Published = _ledger.Published.Except(timeout.Events),
            };
            if (Time < timeout.Due)
            {
                _ledger = _ledger with { Canceled = _ledger.Canceled.Union(timeout.Events.Select(item => item.Number)) };
                Cancellations++;
            }
        }

        var pointer = Array.FindIndex(
            writes, write => write.Kind == WriteKind.Append && TimeoutPointer.Contains($"{write.Path}/1"));
        if (pointer < 0)
        {
            return;
        }

        var append = writes[pointer - 1];
        var path = DoozerWrite.AppendedPath(append.Path, default);
        Assert.True(Batches.Decoder.TryRead(new(path, append.Value, new(1)), out var batch, out _));
        var stage = ChainApplication.StageOf(batch.StreamId);
        var events = ChainApplication.NumbersOf(batch).Select(number => (stage, number));
        var due = StreamPath.TryParse(path)!.Value.Due!.Value;
        _ledger = _ledger with { Timeouts = _ledger.Timeouts.Add(new(state, name, due, [.. events])) };
    }

    private void Fill()
    {
        var percent = Random.GetItems([0, 40, 60, 70], 1)[0];
        var states = Application.Roles.Select(role => new DoozerWrite(WriteKind.Set, role.StatePath, new byte[sizeof(int)]));
        var owners = ChainTimeouts.States.Select(state => new DoozerWrite(WriteKind.Set, state, new byte[1]));
        Store.Apply(new([], [new(WriteKind.Set, "/data", new byte[Store.LimitBytes * percent / 100]), .. states, .. owners], []));
        Start(PublishAllAsync);
        Start(PublishAllAsync);
        RunSteps(int.MaxValue);
    }

    private async Task PublishAllAsync()
    {
        var hasRoom = true;
        while (hasRoom && Now < PublishingTime)
        {
            hasRoom = await Application.TryPublishAsync();
        }
    }

    private void Drain()
    {
        for (var tick = 0; tick <= FaultyTicks || HasWork(); tick++)
        {
            Assert.True(tick < MaxTicks, "the backlog does not drain");
            _areFaultsOn = tick < FaultyTicks;
            Now += QueueState.SweepInterval;
            InjectFaults();
            Maintain(tick);
            Array.ForEach(_readers, reader => reader.Sweep());
            RunSteps(Random.Next(150));
            var hasStopped = !_areFaultsOn && Now - _progressAt > StallTime;
            if (hasStopped || (_exceedsGrowth && tick % PatientTicks == PatientTicks - 1 && NamesRoom()))
            {
                ResolveStall();
            }
        }

        RunSteps(int.MaxValue);
    }

    private void RunSteps(int count)
    {
        for (; count > 0 && _steps.Count > 0; count--)
        {
            var index = Random.Next(_steps.Count);
            var step = _steps[index];
            _steps.RemoveAt(index);
            step.SetResult();
        }

        _flows.Find(flow => flow.IsFaulted)?.GetAwaiter().GetResult();
        _flows.RemoveAll(flow => flow.IsCompleted);
    }

    private void InjectFaults()
    {
        if (!_areFaultsOn)
        {
            Application.Broken = null;
        }

        if (Happens(_outages) || (_outages > 0 && Now == QueueState.SweepInterval))
        {
            Application.Broken = Application.Roles.ElementAt(Random.Next(Application.Roles.Count));
        }

        if (Happens(_crashes))
        {
            Restart(Random.Next(_readers.Length));
        }

        if (Happens(_encryptions))
        {
            Encrypt();
        }

        if (Happens(_restores))
        {
            BackUpOrRestore();
        }
    }

    private void Maintain(int tick)
    {
        if (_areFaultsOn)
        {
            _progressAt = Now;
        }

        if (Happens(_publications) && _publishing.IsCompleted)
        {
            _publishing = Start(PublishAllAsync);
        }

        if (Happens(_delays / 4))
        {
            Start(() => IgnoreLossAsync(Application.CancelAsync));
        }

        var silo = Random.Next(2 * _moving.Length);
        if (silo < _moving.Length && _moving[silo].IsCompleted)
        {
            var mover = new DelayedMover(Client, Batches.Files);
            _moving[silo] = Start(() => IgnoreLossAsync(() => mover.RunAsync(TimeSpan.Zero, default)));
        }

        if (tick % 10 == 0 && _cleaning.IsCompleted)
        {
            _cleaning = Start(() => IgnoreLossAsync(CleanAsync));
        }

        if (tick % 20 == 7 && _repairing.IsCompleted)
        {
            _repairing = Start(() => IgnoreLossAsync(RetryAsync));
        }
    }

    // The upkeep and the operator try again later.
    private async Task IgnoreLossAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (DoozerException exception)
        {
            Assert.True(LostRequests > 0 || exception.Code == DoozerErrorCode.LimitExceeded, exception.Message);
        }
    }

    private async Task CleanAsync()
    {
        if (Bug == ChainBug.CleanupIgnoresFailedBatches)
        {
            var marks = Store.View.Walk(Glob.Parse($"{Batches.Files.Marks}/**")).Select(file => file.Path).Take(1).ToList();
            var deletion = AppliedMarks.CreateDeletion(Batches.Files, marks);
            await Client.CommitAsync(deletion with { If = [.. deletion.If.Where(each => StreamPath.IsQueued(each.Path))] });
        }

        await new MarkCleanup(Client, Batches.Files).RunAsync(default);
        if (Bug == ChainBug.CleanupTakesALivePointer && ListPointers() is [var pointer, ..])
        {
            await Client.CommitAsync(new([], [new(WriteKind.Delete, pointer.Path)], []));
        }

        if (Bug != ChainBug.PointersAreNotCleaned)
        {
            await _pointers.RunAsync(default);
        }
    }

    private List<DoozerEntry> ListPointers() => [.. Store.View.Walk(Glob.Parse(TimeoutPointer.GlobOf(Batches.Files)))];

    private async Task RetryAsync()
    {
        if (!Store.View.Stat(Batches.Files.Failed).IsDirectory)
        {
            return;
        }

        var repair = Batches.CreateRepair(Client);
        var failed = StreamSelector.All.FindToRetry(Survey());
        Assert.True(
            Bug != ChainBug.None || StreamRepair.WarnOfRetry(failed.Select(each => each.Batch)) is null, "a list is missing");
        await repair.RetryAsync(failed, default);
        Retries += repair.Done.Count;
    }

    private void Restart(int queue)
    {
        _readers[queue].HasCrashed = true;
        _readers[queue] = new(this, queue);
    }

    // Encryption enlarges a file, for which the operator adds room first.
    private void Encrypt()
    {
        var files = Store.View.Walk(StreamFilesGlob).Where(file => !ValueCodec.IsEncrypted(file.Value.Span)).ToList();
        if (files.Count > 0)
        {
            var file = files[Random.Next(files.Count)];
            var value = Codec.Encrypt(file.Path, file.Value);
            Store.LimitBytes += value.Length - file.Value.Length;
            Store.Apply(new([], [new(WriteKind.Set, file.Path, value)], []));
        }
    }

    // The applications stop for a restore.
    private void BackUpOrRestore()
    {
        if (_backup is not { } backup)
        {
            _backup = (Store.View, _ledger);
            return;
        }

        _steps.Clear();
        _flows.Clear();
        _publishing = _cleaning = _repairing = Task.CompletedTask;
        Array.Fill(_moving, Task.CompletedTask);
        Store.Restore(backup.View);
        _ledger = backup.Ledger;
        _backup = null;
        for (var queue = 0; queue < _readers.Length; queue++)
        {
            Restart(queue);
        }
    }

    private void ResolveStall()
    {
        Assert.True(_exceedsGrowth, "a backlog within the stated growth stalls");

        // A store that is completely full cannot take the record.
        Assert.True(NamesRoom() || Store.UsedBytes + 1000 > Store.LimitBytes, "no record names room as the cause");
        Stalls++;
        Store.LimitBytes *= 2;
        _progressAt = Now;
    }

    private bool NamesRoom() => Survey().Exists(stream => stream.Batches.Any(batch => batch.LacksRoom));

    private void CheckEnd()
    {
        foreach (var (stage, number) in _ledger.Published)
        {
            Assert.All(
                _graph.Roles[stage], role => Assert.True(_ledger.Effects.Contains((role.Name, number)), "an event is skipped"));
        }

        Start(CleanAsync);
        RunSteps(int.MaxValue);
        Assert.False(Store.View.Stat(Batches.Files.Marks).IsDirectory, "marks remain");
        Assert.True(ListPointers() is [], "pointers remain");
        Assert.Equal(0, Store.DelayedBytes);
    }

    private bool HasWork() => !_publishing.IsCompleted
        || Array.Exists(_readers, reader => reader.IsBusy)
        || Enumerable.Range(0, _readers.Length)
            .SelectMany(queue => new[] { Batches.Files.QueueOf(queue), Batches.Files.FailedOf(queue) })
            .Append(Batches.Files.Delayed)
            .Any(directory => Store.View.Stat(directory).IsDirectory);

    private List<StreamReport> Survey()
    {
        var survey = new StreamSurvey(file => Codec.Decode(file.Path, file.Value), default);
        foreach (var file in Store.View.Walk(StreamFilesGlob))
        {
            survey.Add(file);
        }

        return survey.Finish();
    }

    /// <summary>What the checks know. A restore returns it to the moment of the backup, like the grains' states.</summary>
    private sealed record Ledger(
        ImmutableHashSet<(int Stage, int Number)> Published,
        ImmutableHashSet<(string Role, int Number)> Effects,
        ImmutableDictionary<(string Batch, GrainId Grain), Revision> Finished,
        ImmutableList<NamedTimeout> Timeouts,
        ImmutableHashSet<int> Canceled);

    /// <summary>The newest timeout of a state with one name.</summary>
    private sealed record NamedTimeout(string State, byte Name, DateTimeOffset Due, (int Stage, int Number)[] Events);
}
