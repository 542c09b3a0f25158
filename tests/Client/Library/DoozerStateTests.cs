namespace Orleans.Doozer.Client.Tests;

public sealed class DoozerStateTests
{
    private static readonly DateTimeOffset Time = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Fact]
    public void Apply_WatchedChange_GivesTheFileItsTimeAndAuthor()
    {
        DoozerEvent change = new(DoozerEventKind.Set, "/a", default, new(1), null) { Time = Time, Author = "ci" };

        var file = DoozerState.Empty.Apply([change]).Files["/a"];

        Assert.Equal((Time, "ci"), (file.Time, file.Author));
    }

    [Fact]
    public void ReplaceWith_RereadFile_GivesTheChangeItsTimeAndAuthor()
    {
        DoozerEntry file = new("/a", default, new(1)) { Time = Time, Author = "ci" };

        var change = Assert.Single(DoozerState.Empty.ReplaceWith(new(1), [file]).Changes);

        Assert.Equal((Time, "ci"), (change.Time, change.Author));
    }
}
