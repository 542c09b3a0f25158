using static Orleans.Doozer.Streaming.Tests.Batches;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The reader's bounds and schedules. <see cref="StreamSimulationTests"/> checks its guarantee.</summary>
public sealed class QueueStateTests
{
    private static readonly TimeSpan AttemptTime = TimeSpan.FromMinutes(1);
    private static readonly Subscription Running = new(Guid.Empty, GrainId.Create("class", "key"), IsImplicit: true);
    private static readonly Subscription Absent = Subscription.Obstructed(Running.Subscriber.Type, new(AnswerKind.Absent));
    private static readonly Answer Error = Answer.Of(new InvalidOperationException("a bug"));
    private static readonly Answer Timeout = Answer.Of(new TimeoutException());

    private readonly QueueState _state = new(new(MaxAttempts: 2, AttemptTime, RetryPolicy.DefaultBackoff), Decoder);
    private readonly List<Blockage> _records = [];
    private Subscription[] _subscriptions = [Running];
    private TimeSpan _now;
    private long _revision;

    [Fact]
    public void Batch_FailsInAllAttempts_MovesAfterTheirTimeAndBlocksTheNextUntilThatIsDurable()
    {
        Read(Next(), Next());
        var calls = new List<Call>();
        var other = new List<Work>();

        while (!other.OfType<Move>().Any())
        {
            foreach (var work in Sweep())
            {
                if (work is Call call)
                {
                    calls.Add(call);
                    _state.OnAnswered(call, Error, _now);
                }
                else
                {
                    other.Add(work);
                }
            }
        }

        Assert.InRange(_now, 2 * AttemptTime, (2 * AttemptTime) + TimeSpan.FromSeconds(1));
        Assert.Single(calls.DistinctBy(call => (call.Path, call.Number)));
        Assert.Equal(2, other.OfType<FailedAttempt>().Count());
        var move = Assert.Single(other.OfType<Move>());
        _state.OnRemovalFailed(move);
        Assert.Equal([move], Sweep(TimeSpan.FromSeconds(1)));
        _state.OnRemoved(move, new(3));
        Assert.Equal(2, Assert.IsType<Call>(Assert.Single(Sweep())).Revision.Value);
    }

    [Fact]
    public void Batch_IsDeletedByAnOperatorWhileItFails_ReleasesItsStreamAndIsNotWrittenAgain()
    {
        Read(Next(), Next());
        _state.OnAnswered((Call)Sweep()[0], Error, _now);
        var retry = (Call)Sweep(TimeSpan.FromSeconds(1))[0];
        Assert.Null(retry.Content);

        _state.OnAnswered(retry, Answer.Missing, _now);

        var next = Assert.IsType<Call>(Assert.Single(Sweep()));
        Assert.Equal(2, next.Revision.Value);
        Assert.Null(next.Content);
    }

    [Fact]
    public void Batch_HasWaitedBehindASlowOne_IsReadAgainInCaseItWasDiscarded()
    {
        Read(Next(), Next());
        var slow = (Call)Sweep()[0];
        Sweep(BatchCache.MaxAge);

        _state.OnAnswered(slow, Answer.Handled, _now);

        Assert.NotNull(slow.Content);
        Assert.Null(Assert.Single(Sweep().OfType<Call>()).Content);
    }

    [Fact]
    public void Batch_HangsThenThrowsThenSucceeds_HasARecordOfEachStateAndThenNone()
    {
        Read(Next());
        var call = (Call)Sweep()[0];
        Sweep(Blockages.Delay / 2);
        Assert.Empty(_records);
        Sweep(Blockages.Delay);

        for (var repetition = 0; repetition < 3; repetition++)
        {
            _state.OnAnswered(call, Answer.Of(new InvalidOperationException($"bug {repetition}")), _now);
            call = (Call)Sweep(TimeSpan.FromSeconds(3))[0];
        }

        _state.OnAnswered(call, Answer.Handled, _now);
        _state.OnRemoved((Deletion)Sweep()[0], new(9));
        Assert.True(_state.IsBusy);
        Sweep(TimeSpan.FromSeconds(1));

        Assert.Equal(["Slow", "Error", ""], _records.Select(each => string.Concat(each.Failures.Select(one => one.Cause))));
        Assert.False(_state.IsBusy);
    }

    [Fact]
    public void Records_AllStreamsAreBlocked_AreBoundedAndAFailedWriteIsRepeated()
    {
        _subscriptions = [Absent];
        Read([.. Enumerable.Range(0, Blockages.MaxRecorded + 10).Select(stream => Next(stream))]);
        Sweep();
        _now += Blockages.Delay;
        _state.Sweep(_now);
        var due = TakeDue();
        due.OfType<Lookup>().ToList().ForEach(lookup => _state.OnFound(lookup, _subscriptions));
        var refused = Assert.Single(due.OfType<Blockage>());

        _state.OnWritten(refused, hasSucceeded: false);
        Sweep(TimeSpan.FromSeconds(1));
        Sweep(TimeSpan.FromSeconds(1));

        Assert.Equal(Blockages.MaxRecorded, _records.Count);
        Assert.Contains(_records, each => each.Batch == refused.Batch && each.Failures is [{ Cause: FailureCause.Absent }]);
    }

    [Theory]
    [InlineData("returns", typeof(Call), 1)]
    [InlineData("is retired", typeof(Drop), 3)]
    [InlineData("stays away", typeof(Move), 3)]
    public void Backlog_ItsClassIsAbsent_WaitsOnceForAllItsBatches(string fate, Type expected, int count)
    {
        _subscriptions = [Absent];
        Read(Next(), Next(), Next());
        Assert.Empty(Sweep());
        Assert.Empty(Sweep(AttemptTime));
        _subscriptions = fate switch { "returns" => [Running], "is retired" => [], _ => [Absent] };

        var due = Sweep(AttemptTime);
        for (var index = 0; index < due.Count && due[index] is Move move; index++)
        {
            _state.OnRemoved(move, new(++_revision));
            due.AddRange(Sweep());
        }

        Assert.Equal(Enumerable.Repeat(expected, count), due.Select(work => work.GetType()));
    }

    [Fact]
    public void Backlog_OfAnAbsentClassFillsTheReader_MovesEarly()
    {
        _subscriptions = [Absent];
        var due = new List<Work>();
        while (due.Count == 0 && _now < AttemptTime)
        {
            while (!_state.IsFull)
            {
                Read([.. Enumerable.Range(0, 500).Select(_ => Next())]);
            }

            due = Sweep(TimeSpan.FromSeconds(1));
        }

        Assert.IsType<Move>(Assert.Single(due));
        Assert.True(_state.IndexBytes >= QueueState.MaxIndexBytes);
    }

    [Fact]
    public void Reading_SlowSubscriberFillsTheCache_PausesOnlyBriefly()
    {
        Read([.. Enumerable.Range(0, 5).Select(_ => Next(size: 1_000_000))]);
        Assert.Equal((true, true), (_state.IsFull, _state.IsBusy));

        Sweep(BatchCache.MaxAge / 2);

        Assert.False(_state.IsFull);
    }

    [Fact]
    public void Move_ItsFileHasLeftTheQueue_MakesTheNextPageLinearizable()
    {
        _revision = 1;
        Read(File(1, "junk"u8.ToArray()));

        _state.OnRemoved(Assert.IsType<Move>(Assert.Single(Sweep())), revision: null);

        Assert.Equal(DoozerRead.Linearizable, _state.BeginRead(_now).Read);
    }

    [Fact]
    public void Calls_HangWithLargeBatches_AreBoundedAndThenContinue()
    {
        Read([.. Enumerable.Range(0, 20).Select(stream => Next(stream, size: 1_000_000))]);
        foreach (var lookup in TakeDue().Cast<Lookup>())
        {
            _state.OnFound(lookup, [Running with { Subscriber = GrainId.Create("class", lookup.Stream.GetKeyAsString()) }]);
        }

        var calls = Sweep();

        Assert.Equal(17, calls.Count);
        calls.ForEach(call => _state.OnAnswered((Call)call, Answer.Handled, _now));
        Assert.Equal(3, Sweep().OfType<Call>().Count());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(25)]
    public void Subscriber_HandlesTheBacklogOfManyStreamsInTurn_FailsNoAttempt(int seconds)
    {
        Read([.. Enumerable.Range(0, 300).Select(stream => Next(stream))]);
        var mailbox = new List<(Call Call, TimeSpan SentAt)>();
        var handled = new HashSet<string>();
        for (var second = 1; handled.Count < 300; second++)
        {
            Assert.True(second < 2 * 300 * seconds, "the backlog does not drain");
            var due = Sweep(TimeSpan.FromSeconds(1));
            Assert.DoesNotContain(due, work => work is Move or FailedAttempt);
            due.OfType<Deletion>().ToList().ForEach(deletion => _state.OnRemoved(deletion, new(++_revision)));
            mailbox.AddRange(due.OfType<Call>().Select(call => (call, _now)));
            Assert.True(mailbox.Count <= CallWindow.MaxCalls);
            while (mailbox.Count > 0 && _now - mailbox[0].SentAt >= AttemptTime / 2)
            {
                AnswerFirst(Timeout);
            }

            if (second % seconds == 0 && mailbox.Count > 0)
            {
                handled.Add(mailbox[0].Call.Path);
                AnswerFirst(Answer.Handled);
            }
        }

        void AnswerFirst(Answer answer)
        {
            _state.OnAnswered(mailbox[0].Call, answer, _now);
            mailbox.RemoveAt(0);
        }
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1)]
    public void Subscriber_HangsOnSomeStreams_FailsThoseInTimeAndDelaysNoOtherCall(int streams)
    {
        var other = Running with { Subscriber = GrainId.Create("other", "key") };
        _subscriptions = [Running, other];
        Read([.. Enumerable.Range(0, streams).Select(stream => Next(stream))]);
        var hanging = new Queue<(Call Call, TimeSpan SentAt)>();
        var called = new HashSet<string>();
        var moved = 0;
        var answered = 0;
        while (moved < streams)
        {
            Assert.True(_now < 3 * AttemptTime, "the batches fail too late");
            if (streams == 1)
            {
                // A reentrant subscriber completes other batches while one handler hangs.
                Read(Next(1));
            }

            foreach (var work in Sweep())
            {
                if (work is Move move)
                {
                    Assert.True(_now >= 2 * AttemptTime && called.Contains(move.Path));
                    _state.OnRemoved(move, new(++_revision));
                    moved++;
                }
                else if (work is Deletion deletion)
                {
                    _state.OnRemoved(deletion, new(++_revision));
                }
                else if (work is Call call && call.Subscription == Running && call.Revision.Value <= streams)
                {
                    called.Add(call.Path);
                    hanging.Enqueue((call, _now));
                }
                else if (work is Call healthy)
                {
                    _state.OnAnswered(healthy, Answer.Handled, _now);
                    answered++;
                }
            }

            Assert.True(answered >= streams || _now < TimeSpan.FromSeconds(2));
            while (hanging.TryPeek(out var first) && _now - first.SentAt >= AttemptTime / 4)
            {
                _state.OnAnswered(hanging.Dequeue().Call, Timeout, _now);
            }
        }
    }

    [Theory]
    [InlineData(true, "", 1)]
    [InlineData(true, ".again", 9)]
    [InlineData(false, "", 1)]
    public void Batch_IsRewritten_KeepsItsTokenUnlessItHasAnotherName(bool isEncrypted, string suffix, long token)
    {
        var file = Next();
        var value = ValueCodec.Create(Keys).Encode("", file.Value, compress: false, isEncrypted);
        _revision = 9;

        Read(new DoozerEntry(file.Path + suffix, value.ToArray(), new(9)));

        Assert.Equal(token, Assert.IsType<Call>(Assert.Single(Sweep())).Revision.Value);
    }

    [Fact]
    public void Batch_LacksRoomBetweenOtherFailures_NeverFailsAndItsQueueGetsOneRecord()
    {
        var noRoom = Answer.Of(new OrleansException("not written", new DoozerException(default, "full") { IsFull = true }));
        Read([.. Enumerable.Range(0, 3).Select(stream => Next(stream))]);
        var answers = new Dictionary<string, int>();

        while (_now < 20 * AttemptTime)
        {
            foreach (var call in Sweep(TimeSpan.FromSeconds(1)).Select(Assert.IsType<Call>))
            {
                answers[call.Path] = answers.GetValueOrDefault(call.Path) + 1;
                _state.OnAnswered(call, _now < 10 * AttemptTime && answers[call.Path] % 3 == 0 ? Error : noRoom, _now);
            }
        }

        var last = _records.GroupBy(each => each.Batch, (_, records) => records.Last()).SelectMany(each => each.Failures);
        Assert.Equal(FailureCause.NoRoom, Assert.Single(last).Cause);
    }

    [Fact]
    public void Position_RetryReturnsBatchesBehindAndAheadOfIt_ReadsThemInOrder()
    {
        _revision = 4;
        var held = Next(1);
        Read(held);
        Sweep();
        var behind = File(2, Stream(0)) with { Revision = new(10) };
        var ahead = File(7, Stream(0)) with { Revision = new(11) };
        _revision = 11;

        Read(ahead);
        Assert.Empty(Sweep());
        Assert.Null(_state.BeginRead(_now).After);
        _state.OnPage(new([behind, held, ahead], new(_revision), HasMore: false), _now);

        Assert.Equal(behind.Path, Assert.IsType<Call>(Assert.Single(Sweep())).Path);
    }

    [Theory]
    [InlineData("Handled", "Rejected", false)]
    [InlineData("Rejected", "Handled", false)]
    [InlineData("Handled", "NoHandler", true)]
    [InlineData("NoHandler", "Handled", true)]
    public void Move_GrainHasTwoSubscriptions_ListsItOnlyIfNeitherNeedsTheBatch(string first, string second, bool isListed)
    {
        var grain = GrainId.Create("twice", "key");
        _subscriptions = [new(Guid.NewGuid(), grain, IsImplicit: false), new(Guid.NewGuid(), grain, IsImplicit: false), Running];
        string[] answers = [first, second, nameof(AnswerKind.Rejected)];
        Read(Next());
        Move? move = null;

        while (move is null)
        {
            var due = Sweep();
            move = due.OfType<Move>().SingleOrDefault();
            foreach (var call in due.OfType<Call>())
            {
                _state.OnAnswered(
                    call, new(Enum.Parse<AnswerKind>(answers[Array.IndexOf(_subscriptions, call.Subscription)])), _now);
            }
        }

        Assert.Equal(isListed ? [grain] : [], move.Batch!.FindFinished());
    }

    [Fact]
    public void Lookup_KeepsFailing_DelaysOnlyItsStreamAndFailsNothing()
    {
        Read(Next(0), Next(1));
        var lookups = TakeDue().ConvertAll(work => (Lookup)work);
        _state.OnFound(lookups[1], _subscriptions);
        Assert.Equal(Stream(1), Assert.IsType<Call>(Assert.Single(TakeDue())).Stream);

        for (var hour = 0; hour < 3; hour++)
        {
            _state.OnLookupFailed(lookups[0], _now);
            _now += TimeSpan.FromHours(1);
            _state.Sweep(_now);

            // The other stream's call is still open, and gets a record.
            Assert.Equal([lookups[0] with { Revision = null }], TakeDue().Where(work => work is not Blockage));
        }
    }

    [Fact]
    public void Deletions_MovesAreAlwaysRejected_AreStillSent()
    {
        _subscriptions = [];
        Read([.. Enumerable.Range(0, 100).Select(_ => File(++_revision, "junk"u8.ToArray()))]);
        for (var round = 0; round < 10; round++)
        {
            Sweep().ForEach(move => _state.OnRemovalFailed((Move)move));
        }

        Read(Next());
        Sweep().OfType<Move>().ToList().ForEach(move => _state.OnRemovalFailed(move));

        Assert.Contains(Sweep(TimeSpan.FromSeconds(1)), work => work is Deletion);
    }

    [Fact]
    public void File_ItsKeyIsMissing_HoldsBackLaterFilesForTheTimeOfAllAttempts()
    {
        var foreign = ValueCodec.Create(EncryptionKeys.Parse(EncryptionKeys.Generate()));
        var locked = File(1, foreign.Encode("", File(1, Stream(0)).Value, compress: false, encrypt: true).ToArray());
        var page = new DoozerPage([locked, File(2, Stream(1))], new(2), HasMore: false);

        while (_state.OnPage(page, _now) is not null)
        {
            Assert.Empty(Sweep(TimeSpan.FromSeconds(1)));
        }

        Assert.Equal(2 * AttemptTime, _now);
        Assert.Equal([typeof(Call), typeof(Move)], Sweep().Select(work => work.GetType()));
    }

    [Fact]
    public void Position_QueueIsNeverIdle_StillReturnsToTheStartForReplayedFiles()
    {
        _revision = 5;
        var held = Next();
        Read(held);
        Assert.Equal(new(held.Path, DoozerRead.AtLeast(held.Revision)), _state.BeginRead(_now));

        _now += ReadPosition.RescanInterval;

        Assert.Equal(new(null, DoozerRead.Linearizable), _state.BeginRead(_now));
        _now += ReadPosition.RescanInterval;
        _state.OnPage(new([File(1, Stream(1)), held], held.Revision, HasMore: true), _now);
        Assert.Equal([1, 1], TakeDue().Cast<Lookup>().Select(lookup => lookup.Batches));
        Assert.Equal(held.Path, _state.BeginRead(_now).After);
    }

    [Fact]
    public void Position_ReadFailsAndTheNewStoreHasLowerRevisions_FollowsTheNewStore()
    {
        _revision = 1000;
        Read(Next());

        _state.OnReadFailed();

        Assert.Equal(new(null, DoozerRead.Linearizable), _state.BeginRead(_now));
        _state.OnPage(new([], new(3), HasMore: false), _now);
        Assert.Equal(DoozerRead.AtLeast(new(3)), _state.BeginRead(_now).Read);
    }

    [Fact]
    public void Lookup_FailsAtThePagesRevision_AsksForTheNewestOneNext()
    {
        Read(Next());
        var lookup = Assert.IsType<Lookup>(Assert.Single(TakeDue()));
        Assert.Equal(new Revision(_revision), lookup.Revision);

        _state.OnLookupFailed(lookup, _now);
        _now += TimeSpan.FromMinutes(1);
        _state.Sweep(_now);

        Assert.Null(Assert.Single(TakeDue().OfType<Lookup>()).Revision);
    }

    [Theory]
    [InlineData("released")]
    [InlineData("retried")]
    [InlineData("other context")]
    [InlineData("large")]
    public void Followers_OneCannotShareTheCall_EndBeforeIt(string obstacle)
    {
        DoozerEntry[] files = [Next(), Next(), Next(size: obstacle == "large" ? 40_000 : 0), Next()];
        if (obstacle == "retried")
        {
            files[2] = files[2] with { Revision = new(_revision) };
        }

        if (obstacle == "other context")
        {
            files[2] = files[2] with { Value = BatchFile.Write(Stream(0), [1], new() { ["tenant"] = "b" }, Serializer) };
        }

        Read(files);
        _state.OnFound(Assert.IsType<Lookup>(Assert.Single(TakeDue())), [_subscriptions[0]]);
        var call = Assert.IsType<Call>(Assert.Single(TakeDue()));
        if (obstacle == "released")
        {
            call.Followers[1].Batch.Content = null;
        }

        Assert.Equal([files[1].Path], call.Lane.ChooseFollowers().Select(each => each.Batch.Path));
    }

    private DoozerEntry Next(int stream = 0, int size = 0) => File(++_revision, Stream(stream), size);

    private void Read(params DoozerEntry[] files)
    {
        _state.BeginRead(_now);
        _state.OnPage(new(files, new(_revision), HasMore: false), _now);
    }

    private List<Work> TakeDue()
    {
        var due = new List<Work>();
        while (_state.TakeDue(_now) is { } work)
        {
            due.Add(work);
        }

        return due;
    }

    /// <summary>Lets time pass, answers the lookups, writes the records, and returns the other work.</summary>
    private List<Work> Sweep(TimeSpan? pause = null)
    {
        _now += pause ?? QueueState.SweepInterval;
        _state.Sweep(_now);
        var due = new List<Work>();
        while (_state.TakeDue(_now) is { } work)
        {
            if (work is Lookup lookup)
            {
                _state.OnFound(lookup, _subscriptions);
            }
            else if (work is Blockage blockage)
            {
                _records.Add(blockage);
                _state.OnWritten(blockage, hasSucceeded: true);
            }
            else
            {
                due.Add(work);
            }
        }

        return due;
    }
}
