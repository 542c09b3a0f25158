using CsCheck;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class NameListTests
{
    // A small alphabet makes equal prefixes common. It includes the boundary values of a byte and characters that are invalid in
    // file names.
    private static readonly Gen<string> Queries =
        Gen.Char["\0\u0001ab\u007E\u00FE\u00FF\u0100\uFFFF"].Array[0, 6].Select(letters => new string(letters));

    private static readonly Gen<string> Names = Gen.Char["-ab~"].Array[1, 6].Select(letters => new string(letters));

    // Names are compared eight bytes at a time, so they must differ at every position of such a word.
    private static readonly Gen<string> Padding = Gen.Int[0, 17].Select(length => new string('a', length));

    [Fact]
    public void Search_ForAnyText_IsOrdinal() => Gen.Select(Queries, Names.List[1, NameMap.MaxWidth], Padding, Padding)
        .Seeded().Sample((query, drawn, prefix, suffix) =>
    {
        var names = drawn.Select(name => prefix + name + suffix).Distinct().Order(StringComparer.Ordinal).ToList();
        var list = ListOf(names);

        foreach (var asked in (string[])[query, prefix + query, prefix + query + suffix, names[0], names[^1] + query])
        {
            Assert.Equal(names.BinarySearch(asked, StringComparer.Ordinal), Search(list, asked));
        }
    });

    [Fact]
    public void Search_LongestNamesAndALongerQuery_KeepsTheOrder()
    {
        const int Longest = DoozerPath.DefaultMaxLength - 1;
        var names = Enumerable.Range(0, NameMap.MaxWidth * 5 / 4)
            .Select(number => $"{number:D2}".PadRight(Longest, 'x')).ToList();
        var list = ListOf(names);

        Assert.Equal(names.Count - 1, Search(list, names[^1]));
        Assert.Equal(~1, Search(list, names[0] + new string('x', 100_000)));
    }

    private static NameList ListOf(List<string> names) =>
        NameList.Of([.. names.Select(name => KeyValuePair.Create("/" + name, new object()))], nameStart: 1);

    private static int Search(NameList list, string name) =>
        list.Search(NameList.Narrow(name, new byte[NameList.BufferLength(name)]));
}
