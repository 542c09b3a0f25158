using System.Text;
using System.Text.Json.Nodes;
using Doozer.Cli.Copies;
using Doozer.Cli.Importing;
using Google.Protobuf;
using Microsoft.Extensions.Configuration;
using Orleans.Doozer;

namespace Doozer.Cli.Tests.Importing;

/// <summary>Compares import and export with .NET's own configuration providers, on seeded random input.</summary>
public sealed class RoundTripTests
{
    private const string Prefix = "/c";
    private const int Seeds = 500;

    private static readonly string[] Names = ["a", "B", "0", "1", "My Key", "x/y", "%41", "ü", "a__b", "*", ".", "k:l", ":", "🙂"];
    private static readonly string[] StoredNames = ["a", "A", "%61", "a:b", "b", "0", "1", "01", "%", ":", "x%2Fy", "%FF"];
    private static readonly string[] Texts =
        ["", "x", "\n", "\r", "\uFEFF", "\\", "\"", "🙂", "True", "true", "1", "-", "0", ".", " ", "\0"];
    private static readonly string[] Literals =
        ["true", "false", "null", "1.50", "-0", "1e3", "123456789012345678901234567890123"];

    [Fact]
    public void Import_RandomJson_GivesTheSettingsOfAddJsonFile()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            byte[] json = Encoding.UTF8.GetBytes(RandomObject(new Random(seed), 4).ToJsonString());

            ImportPlan plan = Plan(json, []);

            Assert.Empty(plan.Problems);
            Assert.Equal(ReadByDotNet(json), Read(plan.Changes.Select(change => new TreeFile(change.Path, change.Value))));
        }
    }

    [Fact]
    public void Export_RandomDirectory_HasTheSameSettingsAndImportsWithoutChange()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var files = new List<TreeFile>();
            for (int count = 0; count < 12; count++)
            {
                int segmentCount = random.Next(30) == 0 ? 70 : random.Next(1, 4);
                string path = $"{Prefix}/{string.Join('/', random.GetItems(StoredNames, segmentCount))}";
                if (!files.Exists(file => IsWithin(file.Path, path) || IsWithin(path, file.Path)))
                {
                    files.Add(new(path, ByteString.CopyFromUtf8(RandomText(random))));
                }
            }

            byte[] json = AppSettingsWriter.Write(Prefix, files, _ => { }).ToArray();
            ImportPlan plan = Plan(json, files);

            Assert.Equal(Read(files), ReadByDotNet(json));
            Assert.Empty(plan.Problems);
            Assert.Empty(plan.Changes);
        }

        static bool IsWithin(string directory, string path) => $"{path}/".StartsWith($"{directory}/", StringComparison.Ordinal);
    }

    [Fact]
    public void Import_EnvNames_GivesTheKeysOfAddEnvironmentVariables()
    {
        const string Marker = "RoundTripTests";
        string[] services =
        [
            "MYSQL", "SQLAZURE", "SQL", "POSTGRESQL", "custom", "APIHUB", "DOCDB", "EVENTHUB", "NOTIFICATIONHUB", "REDISCACHE",
            "SERVICEBUS",
        ];
        string[] names =
            [$"{Marker}__A___B", $"{Marker}:C", .. services.Select(service => $"{service}CONNSTR_{Marker}__{service}")];
        Array.ForEach(names, name => Environment.SetEnvironmentVariable(name, "v"));
        IConfigurationRoot expected = new ConfigurationBuilder().AddEnvironmentVariables().Build();
        Array.ForEach(names, name => Environment.SetEnvironmentVariable(name, null));

        ImportPlan plan = Plan(Encoding.UTF8.GetBytes(string.Concat(names.Select(name => $"{name}=v\n"))), []);

        Assert.Equal(
            Lines(expected.AsEnumerable().Where(setting => setting.Key.Contains(Marker, StringComparison.Ordinal))),
            Read(plan.Changes.Select(change => new TreeFile(change.Path, change.Value))));
    }

    private static ImportPlan Plan(byte[] input, List<TreeFile> existing) =>
        new(ImportFile.Parse(input), Prefix, existing.Select(file => new ExistingFile(file.Path, file.Value, 1, true)), 1 << 20,
            prune: false, new ImportSecrets(new(() => null), Prefix, []));

    private static string[] ReadByDotNet(byte[] json) =>
        Lines(new ConfigurationBuilder().AddJsonStream(new MemoryStream(json)).Build().AsEnumerable());

    private static string[] Read(IEnumerable<TreeFile> files)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (TreeFile file in files.OrderBy(file => file.Path, StringComparer.Ordinal))
        {
            settings[SettingFormat.KeyOf(Prefix, file.Path)] = SettingFormat.TextOf(file.Value.Memory);
        }

        return Lines(settings);
    }

    private static string[] Lines(IEnumerable<KeyValuePair<string, string?>> settings) =>
    [
        .. settings.Where(setting => setting.Value is not null)
            .Select(setting => $"{setting.Key.ToUpperInvariant()}={setting.Value}").Order(StringComparer.Ordinal),
    ];

    private static string RandomText(Random random) => string.Concat(random.GetItems(Texts, random.Next(4)));

    private static JsonObject RandomObject(Random random, int depth) =>
        new(random.GetItems(Names, random.Next(5))
            .Distinct()
            .Select(name => KeyValuePair.Create(name, RandomValue(random, depth - 1))));

    private static JsonNode? RandomValue(Random random, int depth) => random.Next(depth > 0 ? 4 : 2) switch
    {
        0 => RandomText(random),
        1 => JsonNode.Parse(Literals[random.Next(Literals.Length)]),
        2 => RandomObject(random, depth),
        _ => new JsonArray([.. Enumerable.Range(0, random.Next(4)).Select(_ => RandomValue(random, depth - 1))]),
    };
}
