using System.Net;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WriteCheckGrowthTests
{
    private static readonly (string, string) Writer = ("Authorization", $"Bearer {Site.WriteSecret}");

    [Fact]
    public async Task Put_TenTimesTheSettings_AllocatesAboutTheSame()
    {
        await using var cluster = await StableCluster.StartAsync(1);
        await using var site = await Site.StartWithSecretsAsync(cluster.Node(0));
        await MeasureAsync(100);

        var small = await MeasureAsync(1_000);
        var large = await MeasureAsync(10_000);

        Assert.InRange(large, 0, 3 * small);

        async Task<long> MeasureAsync(int settings)
        {
            var application = $"/config/shop{settings}";
            foreach (var chunk in Enumerable.Range(0, settings).Chunk(1_000))
            {
                await Task.WhenAll(chunk.Select(i => site.SetAsync($"{application}/Tenant{i / 10}/Key{i % 10}", "v")));
            }

            var before = GC.GetTotalAllocatedBytes(precise: true);
            for (var number = 0; number < 20; number++)
            {
                Assert.Equal(HttpStatusCode.OK, await CreateAsync($"{application}/Tenant7/New{number}"));
                Assert.Equal(HttpStatusCode.Conflict, await CreateAsync($"{application}/TENANT7:key{number % 10}"));
            }

            return GC.GetTotalAllocatedBytes(precise: true) - before;
        }

        async Task<HttpStatusCode> CreateAsync(string path)
        {
            var body = new { revision = 0, encoding = "text", value = "1" };
            using var response = await site.SendAsync(HttpMethod.Put, $"/api/file?path={path}", body, Writer);
            return response.StatusCode;
        }
    }
}
