namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests the allocations of a write to a versioned directory.</summary>
public sealed class VersionCostTests
{
    private const int Writes = 100;

    [Fact]
    public void Apply_ChildIsFull_EvictsForLessThanTheWriteCosts()
    {
        var directory = new VersionedDirectory("/config");
        var list = new VersionList([directory], 2 * directory.Bytes);
        var table = VersionTable.Empty.Apply(new VersionUpdate.Configure(0, list, default, new(1)));
        var revision = 10_000;
        while (table.RoomFor("/config/shop") > (Writes + 1) * Next().Change.Bytes)
        {
            table = table.Apply(Next());
        }

        var withRoom = Measure();
        Measure();
        var retained = table.Index.ByPath.Count;
        var whenFull = Measure();

        Assert.Equal(retained, table.Index.ByPath.Count);
        Assert.InRange((double)whenFull / withRoom, 1, 1.65);

        VersionUpdate.Record Next() => new(new VersionedChange($"/config/shop/{++revision}", new(revision), null));

        long Measure()
        {
            var updates = Enumerable.Range(0, Writes).Select(_ => Next()).ToList();
            var before = GC.GetAllocatedBytesForCurrentThread();
            updates.ForEach(update => table = table.Apply(update));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }
}
