using CsCheck;

namespace Orleans.Doozer.Providers.Tests;

public sealed class HashRangeTests
{
    private static readonly Gen<uint> Hash = Gen.OneOf(
        Gen.UInt, Gen.OneOf(Gen.UInt[0, 2], Gen.UInt[0x7FFFFFFE, 0x80000001], Gen.UInt[uint.MaxValue - 2, uint.MaxValue]));

    [Fact]
    public void Range_AnyBounds_MatchesOrleansRangeSemanticsAndSelectsEachHashOnce() =>
        Hash.Array[2, 12].Seeded().Sample(hashes =>
        {
            // Bounds that equal a reminder's hash are the edge cases.
            foreach (var (from, to) in hashes.SelectMany(from => hashes.Select(to => (from, to))))
            {
                var range = new HashRange(from, to);
                var prefixes = range.Prefixes().ToList();
                var expected = hashes.Where(hash => from < to ? hash > from && hash <= to : hash > from || hash <= to).ToList();

                Assert.Equal(expected, hashes.Where(range.Contains));
                Assert.InRange(prefixes.Count, 1, 16);
                Assert.All(
                    expected, hash => Assert.Single(prefixes, prefix => $"{hash:x8}".StartsWith(prefix, StringComparison.Ordinal)));
            }
        });

    [Fact]
    public void Prefixes_SmallRangeThatWrapsAround_SelectLittleElse() =>
        Assert.Equal(["fe", "ff", "00", "01"], new HashRange(0xFE800000, 0x01800000).Prefixes());
}
