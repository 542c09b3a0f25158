using CsCheck;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Operations.Writes;

namespace Doozer.Cli.Tests;

/// <summary>Tests the search for other spellings. The allocations of the whole process are counted, so it runs alone.</summary>
[Collection(nameof(SpellingSearchTests))]
[CollectionDefinition(nameof(SpellingSearchTests), DisableParallelization = true)]
public sealed class SpellingSearchTests
{
    private const string Shop = "/config/shop";

    // These include the first and the last character of a name, both delimiters, and escapes of all of them.
    private static readonly Gen<string> Name = Gen.OneOf(
        "a", "A", "b", "B", "s", "~", "+", ":", "0", "%61", "%41", "%3A", "%7e", "%C5%BF", "%").Array[1, 2].Select(string.Concat);

    private static readonly Gen<string> Setting = Name.Array[1, 2].Select(names => $"{Shop}/{string.Join('/', names)}");

    [Fact]
    public void ContinueAfter_AnyFiles_SkipsNoSpellingOfAWrittenSetting() =>
        Gen.Select(Setting.Array[0, 150], Setting.Array[1, 3]).Seeded().Sample((stored, written) =>
        {
            // A walk compares name by name.
            string[] files = [.. stored.Distinct().OrderBy(InWalkOrder, StringComparer.Ordinal)];
            var search = new SpellingSearch(written);
            List<string> visited = [];
            string after = "";
            foreach (string file in files.Where(file => string.CompareOrdinal(InWalkOrder(file), InWalkOrder(after)) > 0))
            {
                visited.Add(file);
                after = search.ContinueAfter(file);
            }

            Assert.Equal(files.Where(IsWritten), visited.Where(IsWritten));

            bool IsWritten(string file) =>
                written.Any(path => SettingSpellings.Identify(path) == SettingSpellings.Identify(file));
        }, iter: 2000);

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("Tenant77/New", 0)]
    [InlineData("TENANT77:key7", 2)]
    public async Task Put_TenTimesTheSettings_AllocatesAboutTheSame(string key, int exitCode)
    {
        await MeasureAsync(1_000);

        long small = await MeasureAsync(1_000);
        long large = await MeasureAsync(10_000);

        Assert.InRange(large, 0, 2 * small);

        async Task<long> MeasureAsync(int settings)
        {
            await using GatewayHost host = await GatewayHost.StartAsync();
            for (int number = 0; number < settings; number++)
            {
                host.Store.Set($"{Shop}/Tenant{number / 10}/Key{number % 10}", "value");
            }

            long before = GC.GetTotalAllocatedBytes(precise: true);
            CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={host.Address}", "put", $"{Shop}/{key}", "1");
            Assert.Equal(exitCode, result.ExitCode);
            return GC.GetTotalAllocatedBytes(precise: true) - before;
        }
    }

    private static string InWalkOrder(string path) => path.Replace('/', '\0');
}
