namespace Orleans.Doozer.Streaming.Tests;

public sealed class ReadPaceTests
{
    [Theory]
    [InlineData(new[] { 2, 2, 2, 2 }, false)]
    [InlineData(new[] { 3 }, true)]
    [InlineData(new[] { 9, 0, 1 }, true)]
    [InlineData(new[] { 500, 0, 0, 0, 0, 0, 0, 0, 0 }, false)]
    public void Pace_PagesHaveSoManyFiles_PollsOnlyWhileTheyAreLarge(int[] pages, bool isBusy)
    {
        var pace = new ReadPace();

        Array.ForEach(pages, pace.OnRead);

        Assert.Equal(isBusy, pace.IsBusy);
    }

    [Theory]
    [InlineData(1000, 4, false)]
    [InlineData(50, 0, false)]
    [InlineData(200, 2, true)]
    public void Pace_WatchBringsSingleFiles_PollsOnlyAtALastingHighRate(int files, int intervalMs, bool isBusy)
    {
        var pace = new ReadPace();

        for (var file = 0; file < files; file++)
        {
            pace.OnWatched(1, TimeSpan.FromMilliseconds(file * intervalMs));
        }

        Assert.Equal(isBusy, pace.IsBusy);
        pace.OnRead(1);
        Assert.False(pace.IsBusy, "a publisher that awaits each delivery is polled again");
    }
}
