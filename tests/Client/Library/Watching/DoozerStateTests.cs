using System.Collections.Immutable;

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

    [Fact]
    public void Apply_SetsAndDeletes_AppliesThemInOrder()
    {
        var before = DoozerState.Empty.ReplaceWith(new(2), [Entry("/a", 1), Entry("/b", 2)]);
        DoozerEvent[] changes =
        [
            new(DoozerEventKind.Delete, "/a", default, new(3), null),
            new(DoozerEventKind.Delete, "/b", default, new(4), null),
            new(DoozerEventKind.Set, "/b", "new"u8.ToArray(), new(5), null),
        ];

        var after = before.Apply(changes);

        Assert.Equal([("/b", "new")], after.Files.Values.Select(file => (file.Path, file.Text)));
        Assert.Equal(5, after.Revision.Value);
        Assert.Equal(changes, after.Changes);
    }

    [Fact]
    public void ReplaceWith_OtherFiles_ReportsEachDifferenceWithThePreviousFile()
    {
        var before = DoozerState.Empty.ReplaceWith(
            new(4), [Entry("/gone", 1), Entry("/same", 2), Entry("/touched", 3), Entry("/value", 4)]);

        var after = before.ReplaceWith(
            new(9), [Entry("/new", 5), Entry("/same", 2), Entry("/touched", 6), Entry("/value", 4, value: 1)]);

        Assert.Equal(["/new", "/same", "/touched", "/value"], after.Files.Keys);
        Assert.Equal(
            ["Delete /gone 1>9", "Set /new >5", "Set /touched 3>6", "Set /value 4>4"],
            after.Changes.Select(change => $"{change.Kind} {change.Path} {change.Previous?.Revision}>{change.Revision}"));
    }

    [Fact]
    public void Files_HaveAnotherComparer_AreInByteOrder()
    {
        var files = new[] { Entry("/a", 1), Entry("/B", 2) }
            .ToImmutableSortedDictionary(file => file.Path, file => file, StringComparer.OrdinalIgnoreCase);

        Assert.Equal(["/B", "/a"], new DoozerState(new(2), files, []).Files.Keys);
        Assert.Equal(["/B", "/a"], (DoozerState.Empty with { Files = files }).Files.Keys);
    }

    private static DoozerEntry Entry(string path, long revision, byte value = 0) => new(path, new[] { value }, new(revision));
}
