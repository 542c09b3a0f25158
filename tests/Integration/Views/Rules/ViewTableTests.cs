using CsCheck;

namespace Orleans.Doozer.Views.Tests;

public sealed class ViewTableTests
{
    private static readonly Gen<ViewChange> Change = Gen.Select(
        Gen.OneOf("a", "b", "c", "d", "e"), Gen.OneOf<string?>("x", "y", "", null), Gen.Int[0, 4],
        (name, key, kind) => kind switch
        {
            0 => new ViewChange(name),
            1 => new(name, Problem: $"damaged {key}"),
            _ => new(name, new(name, key, kind, new(kind))),
        });

    [Fact]
    public void Table_AfterGeneratedChanges_HasTheLastOfEachName() => Change.Array[0, 4].Array[1, 6].Seeded().Sample(steps =>
    {
        var table = steps.Aggregate(ViewTable.Empty, (before, changes) => before.Apply(changes));

        var last = steps.SelectMany(changes => changes).GroupBy(change => change.Name, (_, changes) => changes.Last())
            .OrderBy(change => change.Name, StringComparer.Ordinal).ToList();
        var entries = last.Select(change => change.Entry).OfType<ViewEntry>().ToList();
        var byKey = entries.Where(entry => entry.Key is not null).GroupBy(entry => entry.Key!).OrderBy(group => group.Key);
        Assert.Equal(entries, table.Entries.ToList());
        Assert.Equal(
            last.Where(change => change.Problem is not null).Select(change => (change.Name, change.Problem!)),
            table.Unreadable.Select(state => (state.Key, state.Value)));
        Assert.All((string[])["x", "y", "", "z"], key => Assert.Equal(entries.Where(entry => entry.Key == key), table.Find(key)));
        Assert.Equal(byKey.SelectMany(group => group.Skip(1).Select(other => (group.First(), other))), table.FindDuplicates());
    });
}
