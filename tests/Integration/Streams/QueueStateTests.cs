using static Orleans.Doozer.Streaming.Tests.Batches;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The reader's bounds and schedules. <see cref="StreamSimulationTests"/> checks its guarantee.</summary>
public sealed class QueueStateTests
{
    private static readonly TimeSpan AttemptTime = TimeSpan.FromMinutes(1);
    private static readonly Subscription Running = new(Guid.Empty, GrainId.Create("class", "key"), IsImplicit: true);
    private static readonly Subscription Absent = Subscription.Obstructed(Running.Subscriber.Type, new(AnswerKind.Absent));
    private static readonly Answer Error = Answer.Failed(new InvalidOperationException("a bug"));

    private readonly QueueState _state = new(new(MaxAttempts: 2, AttemptTime, RetryPolicy.DefaultBackoff), Decoder);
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

        Assert.Equal(2, Assert.IsType<Call>(Assert.Single(Sweep())).Revision.Value);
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
    public void Calls_HangWithLargeBatches_AreBoundedAndThenContinue()
    {
        Read([.. Enumerable.Range(0, 20).Select(stream => Next(stream, size: 1_000_000))]);

        var calls = Sweep();

        Assert.Equal(17, calls.Count);
        calls.ForEach(call => _state.OnAnswered((Call)call, Answer.Handled, _now));
        Assert.Equal(3, Sweep().OfType<Call>().Count());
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
            Assert.Equal([lookups[0]], TakeDue());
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
        Sweep().OfType<Move>().ToList().ForEach(_state.OnRemovalFailed);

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

    /// <summary>Lets time pass, answers the lookups, and returns the other work.</summary>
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
            else
            {
                due.Add(work);
            }
        }

        return due;
    }
}
