using static Orleans.Doozer.Streaming.Tests.Lanes;

namespace Orleans.Doozer.Streaming.Tests;

public sealed class RemovalQueueTests
{
    private readonly RemovalQueue _queue = new();

    [Fact]
    public void Deletions_OfManyFiles_ShareTransactionsAndPrecedeMoves()
    {
        string[] paths = [.. Enumerable.Range(0, DoozerTransaction.MaxParts + 1).Select(number => $"/{number}")];
        _queue.Add(MoveOf(0));
        Array.ForEach(paths, _queue.Delete);

        _queue.Sweep(At(0));
        _queue.Sweep(At(0));

        var due = TakeDue();
        Assert.Equal([typeof(Deletion), typeof(Deletion), typeof(Move)], due.Select(each => each.GetType()));
        Assert.Equal(paths, due.OfType<Deletion>().SelectMany(each => each.Transaction.Then).Select(write => write.Path));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Removals_ManyAreDue_AreBoundedAndEachResultMakesRoomForOne(bool succeeds)
    {
        Enumerable.Range(0, 100).Select(MoveOf).ToList().ForEach(_queue.Add);
        var inFlight = TakeDue();
        Assert.InRange(inFlight.Count, 2, 50);

        if (succeeds)
        {
            _queue.OnSucceeded();
        }
        else
        {
            _queue.OnFailed(inFlight[0]);
        }

        Assert.Equal(MoveOf(inFlight.Count).Path, Assert.Single(TakeDue()).Paths[0]);
    }

    [Fact]
    public void Removals_KeepFailing_AreRepeatedAfterAPauseAndLeaveRoomForDeletions()
    {
        Enumerable.Range(0, 100).Select(MoveOf).ToList().ForEach(_queue.Add);
        var limit = FailDue();
        while (FailDue() > 0)
        {
        }

        _queue.Sweep(At(10));
        Assert.Equal(limit / 2, FailDue());
        _queue.Sweep(At(10.1));
        Assert.Equal(0, FailDue());
        _queue.Sweep(At(20));
        Assert.Equal(limit / 2, FailDue());
    }

    [Fact]
    public void Stop_DeletionsAreInEachStage_ReturnsThoseThatAreNotInFlightAndNoMove()
    {
        Send("/in-flight");
        var due = Send("/due");
        var failed = Send("/failed");
        _queue.OnFailed(due);
        _queue.Sweep(At(10));
        _queue.OnFailed(failed);
        _queue.Delete("/grouped");
        _queue.Sweep(At(10));
        _queue.Delete("/finished");
        _queue.Add(MoveOf(0));

        var paths = _queue.TakeLastDeletions().SelectMany(each => each.Paths);

        Assert.Equal(["/due", "/failed", "/finished", "/grouped"], paths.Order());

        Removal Send(string path)
        {
            _queue.Delete(path);
            _queue.Sweep(At(0));
            return Assert.Single(TakeDue());
        }
    }

    private static Move MoveOf(int number) => new($"/move/{number}", Batch: null, []);

    private int FailDue()
    {
        var due = TakeDue();
        due.ForEach(_queue.OnFailed);
        return due.Count;
    }

    private List<Removal> TakeDue() => [.. Enumerable.Range(0, 200).Select(_ => _queue.TakeDue()).OfType<Removal>()];
}
