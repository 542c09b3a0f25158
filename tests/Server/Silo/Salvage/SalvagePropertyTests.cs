using CsCheck;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Tests.Journal;

namespace Doozer.Silo.Tests;

/// <summary>Recovers from three real journals whose pages are damaged at random.</summary>
public sealed class SalvagePropertyTests
{
    private const int PageBytes = 4096;

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Recover_RandomPagesAreDamaged_KeepsEverySlotThatADirectoryCanSupply() =>
        Assert.Contains(SalvageCluster.Slots, await CheckAsync(cases: 25));

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Recover_ManyRandomCases_AlsoEndsAtSlotsThatNoDirectoryCanSupply() =>
        Assert.Contains(await CheckAsync(cases: 400), end => end < SalvageCluster.Slots);

    /// <summary>Checks the property, and returns the last slot of each recovered store.</summary>
    private static async Task<List<long?>> CheckAsync(int cases)
    {
        using var cluster = new SalvageCluster();
        await cluster.WriteAsync();
        var intact = SalvageCluster.Stores
            .Select((_, store) => cluster.Directories.Select(path => new ReadableRows(path, store)).ToList()).ToList();
        var images = cluster.Directories.ToDictionary(path => path, path => DiskImage.Read(path).Database!);
        var ends = new List<long?>();

        Gen.Int.Uniform.Seeded().Sample(
            seed =>
            {
                var random = new Random(seed);
                foreach (var (path, image) in images)
                {
                    File.WriteAllBytes(Path.Combine(path, JournalDatabase.FileName), Damage(image, random));
                }

                var expected = intact.Select((journals, store) => ReadableRows.FindEnd(
                    [.. cluster.Directories.Zip(journals, (path, rows) => new ReadableRows(path, store, rows))])).ToList();
                AssertRecovers(cluster, random.Next(images.Count), expected);
                ends.AddRange(expected);
            },
            iter: cases, threads: 1);
        return ends;
    }

    private static byte[] Damage(byte[] database, Random random)
    {
        var copy = database.ToArray();
        for (var pages = random.Next(9); pages > 0; pages--)
        {
            var page = copy.AsSpan(random.Next(copy.Length / PageBytes) * PageBytes, PageBytes);
            page.Clear();
            if (random.Next(2) == 0)
            {
                random.NextBytes(page);
            }
        }

        return copy;
    }

    private static void AssertRecovers(SalvageCluster cluster, int node, List<long?> ends)
    {
        if (ends.TrueForAll(end => end is null))
        {
            Assert.Throws<JournalException>(() => cluster.Read(node));
            return;
        }

        var recovered = cluster.Read(node).Stores;
        foreach (var (name, end) in SalvageCluster.Stores.Zip(ends))
        {
            var store = recovered.SingleOrDefault(store => store.Name == name);
            Assert.Equal(end, store?.View.Position.Value);
            var acknowledged = Enumerable.Range(1, (int)(end ?? 0)).Select(slot => SalvageCluster.ValueOf(name, slot));
            Assert.Equal(acknowledged, store?.Files.OrderBy(file => file.Revision.Value).Select(file => file.Text) ?? []);
        }
    }
}
