using System.Collections.Immutable;
using CsCheck;

namespace Orleans.Doozer.Providers.Tests;

public sealed class ReminderRowsTests
{
    private static readonly Gen<uint> Hash = Gen.OneOf(
        Gen.UInt, Gen.OneOf(Gen.UInt[0, 2], Gen.UInt[0x7FFFFFFE, 0x80000001], Gen.UInt[uint.MaxValue - 2, uint.MaxValue]));

    [Fact]
    public void Between_AnyBounds_MatchesOrleansRangeSemantics() =>
        Gen.Select(Hash.Array[0, 12], Hash, Hash).Seeded().Sample((hashes, begin, end) =>
        {
            // Bounds that equal a reminder's hash are the edge cases.
            var ends = hashes.Concat([begin, end]).ToArray();
            var files = new ReminderFiles("shop");
            var rows = new ReminderRows(files, new DoozerState(new(1), hashes.Distinct()
                .Select(hash => new DoozerEntry($"{files.Root}/{hash:x8}-cart/tick", default, new(1)))
                .Append(new(files.Changed, default, new(1)))
                .ToImmutableSortedDictionary(file => file.Path, file => file, StringComparer.Ordinal), []));
            foreach (var (from, to) in ends.SelectMany(from => ends.Select(to => (from, to))))
            {
                var expected = hashes.Distinct().Where(hash => from < to ? hash > from && hash <= to : hash > from || hash <= to)
                    .Order();
                Assert.Equal(expected,
                    rows.Between(from, to).Select(file => files.TryReadHash(file.Path, out var hash) ? hash : 0).Order());
            }
        });
}
