namespace Orleans.Doozer.Streaming.Tests;

public sealed class WatchedFilesTests
{
    private readonly WatchedFiles _watched = new();

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Page_OneOfTwoFilesWasDeleted_HasTheOtherOnce(long deleted, long kept)
    {
        Add(DoozerEventKind.Set, name: 1, revision: 1);
        Add(DoozerEventKind.Set, name: 2, revision: 2);
        Add(DoozerEventKind.Delete, deleted, revision: 3);

        var page = _watched.TakePage()!;

        Assert.Equal((kept, 3, false), (Assert.Single(page.Entries).Revision.Value, page.Revision.Value, page.HasMore));
        Assert.Empty(_watched.TakePage()!.Entries);
    }

    [Theory]
    [InlineData(5, 9)]
    [InlineData(9, 5)]
    public void Page_OneOfTwoFilesWasRewritten_MustBeRead(long first, long second)
    {
        Add(DoozerEventKind.Set, first, revision: 9);
        Add(DoozerEventKind.Set, second, revision: 9);

        Assert.Null(_watched.TakePage());
    }

    [Fact]
    public void Page_QueueIsBusy_MustBeRead()
    {
        for (var name = 1; name <= ReadPace.BusyFiles; name++)
        {
            Add(DoozerEventKind.Set, name, name);
        }

        Assert.Null(_watched.TakePage());
    }

    private void Add(DoozerEventKind kind, long name, long revision) =>
        _watched.Add(new(kind, Batches.File(name, []).Path, default, new(revision), null));
}
