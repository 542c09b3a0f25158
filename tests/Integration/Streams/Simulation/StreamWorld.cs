using Orleans.Streams;
using Tree = System.Collections.Immutable.ImmutableSortedDictionary<string, Orleans.Doozer.DoozerEntry>;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// One seeded run of a queue with its producers, subscribers, owners and operator, and the checks of the guarantee.
/// </summary>
internal sealed class StreamWorld
{
    public const int MaxAttempts = 3;

    private const int Streams = 4;
    private const int FaultySteps = 1000;
    private const int MaxCalmSteps = 50_000;
    private const int LargeBatchBytes = 150_000;

    // A page exceeds 1 MiB by at most one batch.
    private const long MaxHeldBytes = QueueState.MaxPendingBytes + BatchCache.MaxRecentBytes + (1 << 20) + (2 * LargeBatchBytes);

    private readonly List<ModelAgent> _agents = [];

    // A replayed file has a new revision, and stands for the event with its name.
    private readonly Dictionary<long, long> _replays = [];
    private Tree? _backup;
    private long _backedUpAt;

    public StreamWorld(int seed)
    {
        Random = new(seed);
        Faults = new(Random);
        Store = new(Random);
        _agents.Add(new(this));
    }

    public Random Random { get; }

    public StreamFaults Faults { get; }

    public ModelStore Store { get; }

    public List<ModelSubscriber> Subscribers { get; } = [];

    public TimeSpan Now { get; private set; }

    public long NumberOf(IBatchContainer batch) =>
        _replays.GetValueOrDefault(batch.SequenceToken.SequenceNumber, batch.SequenceToken.SequenceNumber);

    public void Run()
    {
        for (var step = 0; step < FaultySteps; step++)
        {
            ActAsUsers();
            MoveTheQueue();
            ActAsOperator();
            StepAnAgent();
        }

        Faults.AreOn = false;
        for (var step = 0; Store.Queued.Any() || _agents.Exists(agent => agent.IsBusy); step++)
        {
            Assert.True(step < MaxCalmSteps, "the queue does not drain");
            StepAnAgent();
        }

        Subscribers.ForEach(Check);
    }

    private static long NumberOf(DoozerEntry file) => long.Parse(file.Path[^16..], null);

    private void StepAnAgent()
    {
        Now += TimeSpan.FromMilliseconds(Random.Next(60));
        var agent = _agents[Random.Next(_agents.Count)];
        agent.Step();
        Assert.True(agent.HeldBytes <= MaxHeldBytes, $"the reader holds {agent.HeldBytes} bytes");
        if (_agents.Count > 1)
        {
            ExcuseNewSubscribers();
        }
    }

    private void ActAsUsers()
    {
        var stream = Batches.Stream(Random.Next(Streams));
        if (Faults.Happens(0.12))
        {
            var number = Store.Revision + 1;
            Store.Append(Batches.File(number, stream, Faults.HasLargeBatches ? Random.Next(LargeBatchBytes) : 0));
            Subscribers.FindAll(each => each.Stream == stream).ForEach(each => each.Owed.Add(number));
        }

        if (Faults.Happens(Subscribers.Count < 3 ? 0.1 : 0.005))
        {
            Subscribers.Add(new(stream));
            _agents.ForEach(agent => agent.AddSubscriber(Subscribers[^1], isLate: !Faults.HasLargeBatches));
        }

        if (Faults.Happens(0.005))
        {
            _agents[0].ForgetIdleStreams();
        }
    }

    private void MoveTheQueue()
    {
        if (_agents.Count == 1 && Faults.Happens(Faults.SecondOwners))
        {
            _agents.Add(new(this));
            ExcuseNewSubscribers();
        }

        if (Faults.Happens(_agents.Count > 1 ? 0.02 : Faults.Stops))
        {
            _agents[0].Stop();
            RemoveOldestAgent();
        }

        if (Faults.Happens(Faults.Crashes))
        {
            RemoveOldestAgent();
        }
    }

    private void RemoveOldestAgent()
    {
        _agents.RemoveAt(0);
        ExcuseNewSubscribers();
        if (_agents.Count == 0)
        {
            _agents.Add(new(this));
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
            var revision = Store.Apply(new(WriteKind.Delete, failed.Path), new(WriteKind.Set, queued, failed.Value));
            _replays.Add(revision.Value, NumberOf(failed));
            ExcuseNewSubscribers();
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
        ExcuseNewSubscribers();
    }

    private void ExcuseNewSubscribers() => Subscribers.ForEach(each => each.ExcuseUnprotected());

    private void Check(ModelSubscriber subscriber)
    {
        var failed = Store.Failed.Select(NumberOf).ToList();
        var lost = subscriber.Owed.Except(subscriber.Received).Except(failed).ToList();
        Assert.True(lost.Count == 0, $"events of {subscriber.Stream} are lost: {string.Join(' ', lost)}");

        var early = subscriber.Owed.Intersect(failed)
            .Where(number => !Subscribers.Exists(each => HasUsedUpAttempts(each, number)));
        Assert.False(early.Any(), $"events of {subscriber.Stream} failed before their last attempt: {string.Join(' ', early)}");

        var first = subscriber.Received.Distinct().Where(subscriber.Owed.Contains)
            .Where(number => !HasUsedUpAttempts(subscriber, number)).ToList();
        Assert.True(
            first.SequenceEqual(first.Order()), $"events of {subscriber.Stream} are reordered: {string.Join(' ', first)}");

        var owed = subscriber.Received.FindAll(subscriber.Owed.Contains);
        Assert.True(Faults.CanRepeat || owed.Distinct().Count() == owed.Count, $"events of {subscriber.Stream} are repeated");

        static bool HasUsedUpAttempts(ModelSubscriber subscriber, long number) =>
            subscriber.Failures.GetValueOrDefault(number) >= MaxAttempts;
    }
}
