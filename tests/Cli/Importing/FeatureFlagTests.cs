using System.Text;
using System.Text.Json;
using CsCheck;
using Doozer.Cli.Importing;
using Microsoft.Extensions.Configuration;
using Microsoft.FeatureManagement;
using Microsoft.FeatureManagement.FeatureFilters;
using Orleans.Doozer;

namespace Doozer.Cli.Tests.Importing;

/// <summary>Evaluates imported flags with Microsoft.FeatureManagement, after random sequences of imports.</summary>
public sealed class FeatureFlagTests
{
    private const string Prefix = "/c";
    private static readonly string[] Ids = ["Admin", "admin", "Beta", "Check out", "a/b", "7"];
    private static readonly string[] Users = ["ada", "bob", "eve"];

    [Fact]
    public Task Import_AnySequenceWithOverwrite_EachFlagIsEvaluatedAsItsLastFileAlone() =>
        Gen.Int.Seeded().SampleAsync(CheckSequenceAsync, iter: 300, threads: 1);

    private static async Task CheckSequenceAsync(int seed)
    {
        var random = new Random(seed);
        var store = new Dictionary<string, ExistingFile>();
        var expected = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        for (int step = 0; step < 5; step++)
        {
            string[] ids = random.GetItems(Ids, random.Next(5));
            string input = RandomInput(random, ids);
            bool prune = random.Next(5) == 0;
            if (prune)
            {
                expected.Clear();
            }

            var alone = new Dictionary<string, ExistingFile>();
            Import(alone, input, prune);
            foreach (string id in ids)
            {
                expected[id] = await EvaluateAsync(alone, id);
            }

            Import(store, input, prune);

            foreach ((string id, string evaluation) in expected)
            {
                Assert.Equal(evaluation, await EvaluateAsync(store, id));
            }

            Assert.Empty(Import(store, input, prune).ToEdits(overwrite: true));
        }
    }

    private static ImportPlan Import(Dictionary<string, ExistingFile> store, string input, bool prune)
    {
        var secrets = new ImportSecrets(new(() => null), Prefix, []);
        var plan = new ImportPlan(ImportFile.Parse(Encoding.UTF8.GetBytes(input)), Prefix, store.Values, 1 << 20, prune, secrets);
        Assert.Empty(plan.Problems);
        plan.Deletions.ForEach(old => store.Remove(old.Path));
        plan.Changes.ForEach(change => store[change.Path] = new(change.Path, change.Value, 1, IsDeletable: true));
        return plan;
    }

    private static async Task<string> EvaluateAsync(Dictionary<string, ExistingFile> store, string id)
    {
        var settings = store.Values.ToDictionary(
            file => SettingFormat.KeyOf(Prefix, file.Path), string? (file) => SettingFormat.TextOf(file.Value.Memory));
        IConfiguration configuration = new ConfigurationBuilder().AddInMemoryCollection(settings).Build();
        using var definitions = new ConfigurationFeatureDefinitionProvider(configuration);
        var manager = new FeatureManager(definitions) { FeatureFilters = [new ContextualTargetingFilter()] };
        Assert.NotNull(await definitions.GetFeatureDefinitionAsync(id));
        var results = new List<string>();
        foreach (string user in Users)
        {
            var context = new TargetingContext { UserId = user };
            Variant? variant = await manager.GetVariantAsync(id, context);
            results.Add($"{user}: {await manager.IsEnabledAsync(id, context)} {variant?.Name}");
        }

        return string.Join(", ", results);
    }

    /// <summary>Writes a KVSet file, or appsettings.json in either schema. Only a list can have an ID twice.</summary>
    private static string RandomInput(Random random, string[] ids)
    {
        IEnumerable<string> distinct = ids.Distinct(StringComparer.OrdinalIgnoreCase);
        return random.Next(3) switch
        {
            0 => AzureExport.Of(distinct.Select(id => AzureExport.Flag(id, JsonSerializer.Serialize(RandomFlag(random, id))))),
            1 => JsonSerializer.Serialize(
                new { feature_management = new { feature_flags = ids.Select(id => RandomFlag(random, id)) } }),
            _ => JsonSerializer.Serialize(
                new { FeatureManagement = distinct.ToDictionary(id => id, _ => RandomSection(random)) }),
        };
    }

    private static object RandomSection(Random random) =>
        random.Next(2) == 0 ? random.Next(2) == 0 : new { EnabledFor = RandomFilters(random) };

    private static Dictionary<string, object> RandomFlag(Random random, string id)
    {
        var flag = new Dictionary<string, object> { ["id"] = id, ["enabled"] = random.Next(4) > 0 };
        MaybeAdd("conditions", new { client_filters = RandomFilters(random) });
        MaybeAdd("conditions", new { client_filters = RandomFilters(random), requirement_type = "All" });
        MaybeAdd("telemetry", new { enabled = true });
        MaybeAdd("variants", new[] { new { name = "large" } });
        MaybeAdd("allocation", new { user = new[] { new { variant = "large", users = RandomUsers(random) } } });
        return flag;

        void MaybeAdd(string name, object value)
        {
            if (random.Next(5) < 2)
            {
                flag[name] = value;
            }
        }
    }

    private static object[] RandomFilters(Random random) =>
    [
        .. Enumerable.Range(0, random.Next(3)).Select(
            _ => new { name = "Microsoft.Targeting", parameters = new { Audience = new { Users = RandomUsers(random) } } }),
    ];

    private static string[] RandomUsers(Random random) => random.GetItems(Users, random.Next(1, 3));
}
