using Tree = System.Collections.Immutable.ImmutableSortedDictionary<string, Orleans.Doozer.DoozerEntry>;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// One seeded run of a queue with its producers, subscribers, owners and operator, and the checks of the guarantee.
/// </summary>
internal sealed class StreamWorld
{
    private const int Streams = 4;
    private const int FaultySteps = 1000;
    private const int MaxCalmSteps = 100_000;
    private const int LargeBatchBytes = 150_000;

    // A page exceeds 1 MiB by at most one batch.
    private const long MaxCachedBytes = BatchCache.MaxCachedBytes + (1 << 20) + (2 * LargeBatchBytes);

    private readonly List<ModelReader> _readers = [];
    private readonly Dictionary<long, TimeSpan> _published = [];
    private Tree? _backup;
    private long _backedUpAt;

    public StreamWorld(int seed, StreamBug bug)
    {
        Bug = bug;
        Random = new(seed);
        Faults = new(Random);
        Store = new(Random);
        _readers.Add(new(this));
    }

    public static RetryPolicy Policy { get; } = new(2, TimeSpan.FromSeconds(1), _ => TimeSpan.FromMilliseconds(300));

    public StreamBug Bug { get; }

    public Random Random { get; }

    public StreamFaults Faults { get; }

    public ModelStore Store { get; }

    public List<ModelSubscriber> Subscribers { get; } = [];

    /// <summary>Gets the events whose move to <c>failed</c> has been durable.</summary>
    public HashSet<long> EverFailed { get; } = [];

    public TimeSpan Now { get; private set; }

    public static long NumberOf(string path) => long.Parse(path[^16..], null);

    public void Run()
    {
        for (var step = 0; step < FaultySteps; step++)
        {
            ActAsUsers();
            MoveTheQueue();
            ActAsOperator();
            for (var turn = 0; turn < 3; turn++)
            {
                StepAReader();
            }
        }

        Faults.AreOn = false;
        for (var step = 0; Store.Queued.Any() || _readers.Exists(HasWork); step++)
        {
            Assert.True(step < MaxCalmSteps, "the queue does not drain, or a reader keeps memory");
            StepAReader();
        }

        Assert.All(_readers, reader => Assert.Equal(0, reader.State.CachedBytes));
        Assert.All(_readers, reader => Assert.Empty(reader.Records));
        foreach (var number in _published.Keys)
        {
            CheckKept(number);
        }
    }

    /// <summary>Applies a reader's transaction, which must not remove the last copy of an event that is still owed.</summary>
    public Revision Commit(DoozerTransaction transaction)
    {
        var revision = Store.Apply(transaction.Then);
        foreach (var write in transaction.Then)
        {
            if (write.Kind == WriteKind.Set)
            {
                EverFailed.Add(NumberOf(write.Path));
            }

            CheckKept(NumberOf(write.Path));
        }

        return revision;
    }

    /// <summary>Requires that each subscriber of a failed batch has had its time.</summary>
    public void CheckMove(Move move)
    {
        var number = NumberOf(move.Path);
        Assert.NotEmpty(move.Failures);
        foreach (var failure in move.Failures.Where(each => each.Cause is FailureCause.Error or FailureCause.Absent))
        {
            Assert.True(
                Now - _published[number] >= Policy.MaxAttempts * Policy.AttemptTime, $"the event {number} has failed too early");
            Assert.True(
                failure.Cause == FailureCause.Absent || Subscribers.Sum(each => each.FailedCalls(number)) >= Policy.MaxAttempts,
                $"the event {number} has failed before its last attempt");
        }
    }

    private static bool HasWork(ModelReader reader) => reader.State.IndexBytes > 0 || reader.State.IsBusy;

    private void CheckKept(long number)
    {
        var queued = DoozerWrite.AppendedPath(Batches.Queue, new(number));
        var isKept = Store.Files.ContainsKey(queued) || Store.Files.ContainsKey(Batches.Files.FailedPathOf(queued));
        var isOwed = Subscribers.Exists(each => each.Owed.Contains(number) && !each.Received.Contains(number));
        Assert.True(isKept || !isOwed, $"the event {number} is deleted too early");
    }

    private void StepAReader()
    {
        Now += TimeSpan.FromMilliseconds(Random.Next(30));
        var reader = _readers[Random.Next(_readers.Count)];
        reader.Step();
        Assert.InRange(reader.State.CachedBytes, 0, MaxCachedBytes);
    }

    private void ActAsUsers()
    {
        var stream = Batches.Stream(Random.Next(Streams));
        var subscribers = Subscribers.FindAll(each => each.Stream == stream && !each.HasLeft);
        if (Faults.Happens(0.12))
        {
            var number = Store.Revision + 1;
            Store.Append(Batches.File(number, stream, Faults.HasLargeBatches ? Random.Next(LargeBatchBytes) : 0));
            _published.Add(number, Now);
            subscribers.ForEach(each => each.Owed.Add(number));
        }

        if (Faults.Happens(Subscribers.Count < 4 ? 0.1 : 0.005))
        {
            Subscribers.Add(new(this, stream, Subscribers.Count, isImplicit: Random.Next(2) == 0));
        }

        if (subscribers.Count == 0)
        {
            return;
        }

        var subscriber = subscribers[Random.Next(subscribers.Count)];
        if (Faults.Happens(Faults.Departures))
        {
            subscriber.Leave();
        }
        else if (subscriber.IsImplicit && Faults.Happens(Faults.Deployments))
        {
            subscriber.IsAbsent = !subscriber.IsAbsent;
        }
    }

    private void MoveTheQueue()
    {
        if (_readers.Count == 1 && Faults.Happens(Faults.SecondOwners))
        {
            _readers.Add(new(this));
        }

        if (Faults.Happens(_readers.Count > 1 ? 0.02 : Faults.Stops))
        {
            _readers[0].Stop();
            RemoveOldestReader();
        }

        if (Faults.Happens(Faults.Crashes))
        {
            RemoveOldestReader();
        }
    }

    private void RemoveOldestReader()
    {
        _readers.RemoveAt(0);
        if (_readers.Count == 0)
        {
            _readers.Add(new(this));
        }
    }

    private void ActAsOperator()
    {
        if (Faults.Happens(0.002))
        {
            Store.Append(Batches.File(Store.Revision + 1, "junk"u8.ToArray()));
        }

        if (Faults.Happens(Faults.Replays) && Store.Failed.FirstOrDefault() is { } failed)
        {
            var queued = failed.Path.Replace("/failed", "", StringComparison.Ordinal);
            Store.Apply(new(WriteKind.Delete, failed.Path), new(WriteKind.Set, queued, failed.Value));
        }

        if (Faults.Happens(Faults.Discards) && Store.Queued.FirstOrDefault() is { } discarded)
        {
            Store.Apply(new DoozerWrite(WriteKind.Delete, discarded.Path));
            Subscribers.ForEach(each => each.Owed.Remove(NumberOf(discarded.Path)));
        }

        if (Faults.Happens(Faults.Restores))
        {
            BackUpOrRestore();
        }
    }

    // The readers keep running, as they do beside a separate cluster.
    private void BackUpOrRestore()
    {
        if (_backup is null)
        {
            _backup = Store.Files;
            _backedUpAt = Store.Revision;
            return;
        }

        Store.Restore(_backup);
        _backup = null;
        Subscribers.ForEach(each => each.Owed.RemoveWhere(number => number > _backedUpAt));
    }
}
