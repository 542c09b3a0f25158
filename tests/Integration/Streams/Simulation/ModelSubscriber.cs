namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// A subscription, and the ledger of what it is owed. An event's number is the revision at which it was published.
/// </summary>
internal sealed class ModelSubscriber(StreamWorld world, StreamId stream, int id, bool isImplicit)
{
    private readonly GrainId _grain = GrainId.Create($"class{id}", "key");
    private readonly Dictionary<long, AnswerKind> _fates = [];
    private readonly Dictionary<long, int> _failedCalls = [];

    public StreamId Stream => stream;

    /// <summary>Gets the revision at which the subscription was stored. A replica that is behind it does not find it.</summary>
    public Revision Since { get; } = world.Store.Apply(new DoozerWrite(WriteKind.Delete, "/subscription"));

    public bool IsImplicit => isImplicit;

    /// <summary>Gets or sets whether no silo has the class of this implicit subscriber.</summary>
    public bool IsAbsent { get; set; }

    /// <summary>Gets whether the subscriber has unsubscribed, or an operator has retired its class.</summary>
    public bool HasLeft { get; private set; }

    public Subscription Subscription => IsAbsent
        ? Subscription.Obstructed(_grain.Type, new(AnswerKind.Absent))
        : new(new(id, 0, 0, new byte[8]), _grain, isImplicit);

    /// <summary>Gets the events since the subscription, except for those that a restore has removed.</summary>
    public SortedSet<long> Owed { get; } = [];

    public HashSet<long> Received { get; } = [];

    public int FailedCalls(long number) => _failedCalls.GetValueOrDefault(number);

    public void Leave()
    {
        HasLeft = true;
        Owed.Clear();
    }

    public Answer Receive(long number)
    {
        if (HasLeft)
        {
            return new(AnswerKind.NoHandler);
        }

        var kind = FindFate(number);
        if (IsAbsent || world.Faults.Happens(world.Faults.FailedCalls))
        {
            kind = AnswerKind.Failed;
        }

        if (kind == AnswerKind.Handled)
        {
            Handle(number);
            kind = world.Faults.Happens(world.Faults.LostAnswers) ? AnswerKind.Failed : kind;
        }

        if (kind == AnswerKind.Failed)
        {
            _failedCalls[number] = FailedCalls(number) + 1;
        }

        return new(kind);
    }

    // Some events never fit their subscriber.
    private AnswerKind FindFate(long number)
    {
        AnswerKind[] bad = [AnswerKind.Failed, AnswerKind.Rejected, AnswerKind.NoHandler];
        _fates.TryAdd(number, world.Faults.Happens(world.Faults.BadEvents) ? bad[world.Random.Next(bad.Length)] : default);
        return _fates[number];
    }

    private void Handle(long number)
    {
        var isNew = Received.Add(number);
        Assert.True(isNew || world.Faults.CanRepeat, $"the event {number} is repeated");
        var skipped = Owed.GetViewBetween(0, number).Where(each => !Received.Contains(each) && !world.EverFailed.Contains(each));
        Assert.False(Owed.Contains(number) && skipped.Any(), $"the event {number} overtakes an earlier one");
    }
}
