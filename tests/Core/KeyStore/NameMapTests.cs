using System.Text;
using CsCheck;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class NameMapTests
{
    private static readonly Gen<List<(bool, int)>> Steps =
        Gen.Select(Gen.Frequency((5, true), (4, false)), Gen.Int[0, 400]).List[0, 1500];

    [Fact]
    public void Map_AfterChange_LeavesOldVersionsAlone() => Gen.Select(Steps, Gen.Int[0, 20]).Seeded().Sample((steps, together) =>
    {
        NameMap? map = null;
        var model = new SortedDictionary<string, object>(StringComparer.Ordinal);
        var versions = new List<(NameMap? Map, SortedDictionary<string, object> Content)>();
        for (var i = 0; i < steps.Count; i++)
        {
            // This many changes are published together, and none may alter a version that was published earlier.
            var edit = together == 0 ? 0 : 1 + (uint)(i / together);
            map = Change(map, steps[i], model, edit);
            RequireShape(map);
            if (together == 0 || (i + 1) % together == 0)
            {
                versions.Add((map, new(model, StringComparer.Ordinal)));
            }
        }

        RequireSame(model, map);
        Assert.All(versions, version => RequireSame(version.Content, version.Map));
    });

    [Fact]
    public void Map_ChangedTwiceInOneEdit_CopiesOnce()
    {
        var before = Enumerable.Range(0, 100)
            .Aggregate((NameMap?)null, (map, number) => NameMap.Put(map, $"{number:D3}", "", edit: 1));

        var first = NameMap.Put(before, "050", "1", edit: 2);
        var second = NameMap.Put(first, "050", "2", edit: 2);
        var third = NameMap.Put(second, "050", "3", edit: 3);

        Assert.NotSame(before, first);
        Assert.Same(first, second);
        Assert.NotSame(second, third);
        Assert.Equal(
            ("", "2", "3"),
            (NameMap.Find(before, "050").Item, NameMap.Find(second, "050").Item, NameMap.Find(third, "050").Item));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Map_FilledInOrder_StaysShallow(bool upwards)
    {
        NameMap? map = null;
        for (var i = 0; i < 10_000; i++)
        {
            map = NameMap.Put(map, $"{(upwards ? i : 10_000 - i):D6}", "", edit: 0);
        }

        Assert.Equal(10_000, map!.Count);
        Assert.InRange(map.Height, 2, 3);
        RequireShape(map);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Map_FilledAndEmptiedAgainAndAgain_KeepsItsShape() => Gen.Select(Gen.Bool, Gen.Int[0, 4000]).Array[4000].Array[24]
        .Seeded().Sample(
        waves =>
        {
            NameMap? map = null;
            var model = new SortedDictionary<string, object>(StringComparer.Ordinal);
            for (var wave = 0; wave < waves.Length; wave++)
            {
                // Alternating waves of mostly additions and mostly removals split and merge nodes on every level.
                foreach (var (coin, number) in waves[wave])
                {
                    map = Change(map, ((number % 8 != 0 || coin) == (wave % 4 < 2), number), model, edit: (uint)wave + 1);
                }

                RequireShape(map);
                RequireSame(model, map);
            }
        },
        iter: 20);

    [Fact]
    public void Cursor_FromAnyName_ResumesFromThere() => Gen.Int[0, 999].List[0, 500].Select(Gen.Int[0, 999])
        .Seeded().Sample((numbers, from) =>
    {
        NameMap? map = null;
        foreach (var number in numbers)
        {
            map = NameMap.Put(map, $"{number:D3}", "", edit: 0);
        }

        var cursor = new NameCursor(map, $"{from:D3}");
        var found = new List<string>();
        while (cursor.TryNext(out var name, out _))
        {
            found.Add(Encoding.ASCII.GetString(name));
        }

        Assert.Equal(numbers.Where(number => number >= from).Distinct().Order().Select(number => $"{number:D3}"), found);
    });

    [Fact]
    public void Build_OfSortedEntries_EqualsPutOneByOne() => Gen.Int[0, 2000].Seeded().Sample(count =>
    {
        var model = new SortedDictionary<string, object>(StringComparer.Ordinal);
        for (var i = 0; i < count; i++)
        {
            model[$"{i}"] = new object();
        }

        var builder = new NameMapBuilder(nameStart: "/d/".Length, packs: false);
        foreach (var (name, item) in model)
        {
            builder.Add("/d/" + name, item);
        }

        var map = builder.Build();
        RequireSame(model, map);
        RequireShape(map);
    });

    private static NameMap? Change(NameMap? map, (bool Put, int Number) step, SortedDictionary<string, object> model, uint edit)
    {
        var name = $"n{step.Number}";
        if (step.Put)
        {
            var item = model[name] = new object();
            return NameMap.Put(map, name, item, edit);
        }

        return model.Remove(name) ? NameMap.Remove(map, name, edit) : map;
    }

    private static void RequireSame(SortedDictionary<string, object> model, NameMap? map)
    {
        Assert.Equal(model.Count, map?.Count ?? 0);
        var index = 0;
        foreach (var (name, item) in model)
        {
            Assert.Same(item, NameMap.Find(map, name).Item);
            Assert.True(NameMap.TryGetName(map, index++, out var found));
            Assert.Equal(name, found);
        }

        Assert.False(NameMap.TryGetName(map, index, out _));
        Assert.False(NameMap.TryGetName(map, -1, out _));
        Assert.Null(NameMap.Find(map, "absent").Item);
    }

    private static string NameOf(NameMap node, int index) => Encoding.ASCII.GetString(node.NameAt(index));

    /// <summary>Asserts that all leaves have the same depth, and that each node has a valid width, bounds and counts.</summary>
    private static void RequireShape(NameMap? map)
    {
        if (map is null)
        {
            return;
        }

        Assert.True(map.Height == 0 || map.Width > 1, "the root has only one child");
        RequireNode(map, isTop: true);
    }

    private static (string First, string Last) RequireNode(NameMap node, bool isTop)
    {
        Assert.InRange(node.Width, isTop ? 1 : NameMap.MaxWidth / 4, NameMap.MaxWidth);
        if (node.Height == 0)
        {
            Assert.Equal(node.Width, node.Count);
            return (NameOf(node, 0), NameOf(node, node.Width - 1));
        }

        var (first, last, count) = ("", "", 0);
        for (var i = 0; i < node.Width; i++)
        {
            var child = node.Child(i);
            Assert.Equal(node.Height - 1, child.Height);
            var names = RequireNode(child, isTop: false);
            count += child.Count;
            if (i == 0)
            {
                first = names.First;
            }
            else
            {
                var bound = NameOf(node, i);
                Assert.True(string.CompareOrdinal(last, bound) < 0 && string.CompareOrdinal(bound, names.First) <= 0, $"'{bound}' does not separate '{last}' and '{names.First}'");
            }

            last = names.Last;
        }

        Assert.Equal(count, node.Count);
        return (first, last);
    }
}
