namespace Orleans.Doozer.Integration.Tests;

public sealed class DoozerStateTests
{
    [Fact]
    public void State_ReloadedAfterALongDisconnect_InfersTheMissedChanges()
    {
        DoozerEntry[] files = [File("/gone", 1), File("/same", 2), File("/changed", 3)];
        var before = DoozerState.Empty.ReplaceWith(new(3), files);

        var after = before.ReplaceWith(new(90), [File("/changed", 80), File("/new", 85), File("/same", 2)]);

        Assert.Equal(
            ["Delete /gone", "Set /changed", "Set /new"], after.Changes.Select(change => $"{change.Kind} {change.Path}"));
        Assert.Equal([new Revision(3), null], after.Changes.Skip(1).Select(change => change.Previous?.Revision));
        Assert.Equal(["/changed", "/new", "/same"], after.Files.Keys);

        static DoozerEntry File(string path, long revision) => new(path, default, new(revision));
    }
}
