using System.Runtime.Versioning;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Memory;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests how files written by people and their tools are parsed into settings.</summary>
public sealed class SettingFilesTests : IDisposable
{
    private readonly string _copy = Path.GetTempFileName();
    private readonly List<string> _reports = [];

    public void Dispose() => File.Delete(_copy);

    [Theory]
    [InlineData("Password=x\n", "Password=x")]
    [InlineData("Password=x\r\n", "Password=x")]
    [InlineData("two\nlines\n\n", "two\nlines\n")]
    [InlineData("\uFEFFmarked", "marked")]
    [InlineData(" a ", " a ")]
    [InlineData("\n", "")]
    public void Value_WithToolArtifacts_IsTrimmed(string written, string expected) => Assert.Equal(expected, Read(("/c/a", Encoding.UTF8.GetBytes(written)))["a"]);

    [Fact]
    public void Value_InTheEncodingOfWindowsPowerShell_IsRead() =>
        Assert.Equal("ö", Read(("/c/a", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("ö\r\n")]))["a"]);

    [Theory]
    [InlineData("/c", "a:b:c", "/c/a/b/c")]
    [InlineData("/", "a:b", "/a/b")]
    [InlineData("/c", "a::b", "/c/a/:b")]
    [InlineData("/c", ":a:", "/c/:a:")]
    [InlineData("/c", "My Key:x/y", "/c/My%20Key/x%2Fy")]
    public void Key_StoredAsAPath_IsReadBack(string directory, string key, string path)
    {
        Assert.Equal(path, SettingFormat.PathOf(directory, key));
        Assert.Equal(key, SettingFormat.KeyOf(directory, path));
    }

    [Theory]
    [InlineData("plain", 5)]
    [InlineData("line\n", 6)]
    [InlineData("\uFEFFmarked", 12)]
    public void Text_StoredAsAValue_RepeatsOnlyWhatAReadRemoves(string text, int bytes)
    {
        var value = SettingFormat.ValueOf(text);

        Assert.Equal((text, bytes), (SettingFormat.TextOf(value), value.Length));
    }

    [Theory]
    [InlineData("{ // a comment\n}", true)]
    [InlineData("{\"unfinished\"", false)]
    [InlineData("{6f1c2a3b-0d4e-4f5a-8b6c-7d8e9fa0b1c2}", false)]
    [InlineData("[\"one\"]", true)]
    [InlineData("[1]", false)]
    [InlineData("[1, a]", false)]
    [InlineData("[::1]", false)]
    public void Value_ResemblesJson_IsReportedOnlyIfItIsLikelyMeantAsSettings(string text, bool isReported)
    {
        Read(("/c/a", Encoding.UTF8.GetBytes(text)));

        Assert.Equal(isReported, _reports.Count > 0);
    }

    [Theory]
    [InlineData("/c/A", "/c/a", "secret")]
    [InlineData("/c/a", "/c/A", "plain")]
    public void CopyForDisk_EncryptedAndPlainFileAreOneSetting_StoresTheOneInUse(string plain, string encrypted, string expected)
    {
        var codec = ValueCodec.Create(EncryptionKeys.Parse(EncryptionKeys.Generate()));
        var files = new SettingFiles("/c", _reports.Add) { Decoder = new(codec, new()) };
        var ciphertext = codec.Encrypt(encrypted, "secret"u8.ToArray());
        var state = DoozerState.Empty.Apply(
        [
            new(DoozerEventKind.Set, plain, "plain"u8.ToArray(), new(1), null),
            new(DoozerEventKind.Set, encrypted, ciphertext, new(2), null),
        ]);

        Assert.Equal(expected, files.Apply(state).Values["a"]);
        Assert.Equal(expected == "plain" ? expected : SettingFormat.TextOf(ciphertext), files.CopyForDisk(state)["a"]);
    }

    [Fact]
    public void Apply_OneOfTwoCollidingFilesIsDeleted_UsesTheOtherWithoutAWarning()
    {
        var files = new SettingFiles("/c", _reports.Add);
        var state = DoozerState.Empty.Apply(
            [new(DoozerEventKind.Set, "/c/A", default, new(1), null), new(DoozerEventKind.Set, "/c/a", default, new(2), null)]);
        files.Apply(state);
        _reports.Clear();

        var settings = files.Apply(state.Apply([new(DoozerEventKind.Delete, "/c/a", default, new(3), null)]));

        Assert.Equal(["A"], settings.Keys);
        Assert.Empty(_reports);
    }

    [Fact]
    public void Apply_RandomChangesToCollidingKeys_EqualsAFullRead()
    {
        var random = new Random(1);
        var incremental = new SettingFiles("/c", _ => { });
        var state = DoozerState.Empty;
        string[] paths = ["/c/a", "/c/A", "/c/b/c", "/c/b%3Ac", "/c/B/c", "/c/d"];
        for (var step = 1; step <= 500; step++)
        {
            state = state.Apply([.. random.GetItems(paths, random.Next(1, 4)).Select(path => new DoozerEvent(
                (DoozerEventKind)random.Next(1, 3), path, Encoding.UTF8.GetBytes($"{path} {step}"), new(step), null))]);

            // The spelling of the keys matters too, because it decides that of their sections.
            var fresh = new SettingFiles("/c", _ => { }).Read(state.Files.Values);
            var applied = incremental.Apply(state);
            Assert.Equal(fresh.Keys.ToList(), applied.Keys.ToList());
            Assert.Equal(fresh.Values.ToDictionary(), applied.Values.ToDictionary());
        }
    }

    [Theory]
    [InlineData("/c/a")]
    [InlineData("/c/new")]
    [InlineData("/c/a", "/c/b")]
    public void Apply_WhileThePreviousSettingsAreInUse_LeavesThemUnchanged(params string[] paths)
    {
        var files = new SettingFiles("/c", _ => { });
        var first = Set(DoozerState.Empty, "old", ["/c/a", "/c/b"]);
        var before = files.Apply(first);

        files.Apply(Set(first, "new", paths));

        Assert.Equal(["a", "b"], before.Keys);
        Assert.Equal(["old", "old"], before.Values.Values);
    }

    [Fact]
    public void Apply_ImportOfTenTimesTheKeys_AllocatesInProportion()
    {
        MeasureImport(100);

        Assert.InRange(MeasureImport(10_000), 1, 13 * MeasureImport(1_000));

        static long MeasureImport(int keys)
        {
            var files = new SettingFiles("/c", _ => { });
            var state = Set(DoozerState.Empty, "old", Enumerable.Range(0, keys).Select(number => $"/c/Old/k{number}"));
            files.Apply(state);
            var before = GC.GetAllocatedBytesForCurrentThread();
            foreach (var transaction in Enumerable.Range(0, keys).Select(number => $"/c/New/k{number}").Chunk(50))
            {
                state = Set(state, "new", transaction);
                files.Apply(state);
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void GetChildKeys_RandomKeys_EqualThoseOfDotNet()
    {
        var random = new Random(1);
        string[] names = ["a", "A", "a-", "a_", "ab", "2", "10", "ä", "Ä", ""];
        var expected = new MemoryConfigurationProvider(new());
        using var provider = new DoozerConfigurationProvider(new("c", "/c", () => null!), () => null!, new());
        for (var step = 0; step < 300; step++)
        {
            var key = string.Join(':', random.GetItems(names, random.Next(1, 4)));
            expected.Set(key, "");
            provider.Set(key, "");

            var section = step % 10 == 0 ? null : string.Join(':', random.GetItems(names, random.Next(1, 3)));
            Assert.Equal(ChildrenOf(expected, section), ChildrenOf(provider, section));
        }

        static IEnumerable<string> ChildrenOf(IConfigurationProvider provider, string? section) =>
            provider.GetChildKeys(["3", "b"], section).Select(name => name.ToUpperInvariant()).Distinct();
    }

    [Fact]
    public void Section_WithTwoSpellings_HasTheFirstInByteOrder()
    {
        var state = Set(DoozerState.Empty, "", ["/c/shop/a", "/c/Shop/b"]);

        Assert.Equal(["Shop"], new SettingFiles("/c", _ => { }).Apply(state).ChildrenOf(null));
    }

    [Fact]
    public void Names_WithEscapedCharacters_AreUnescaped()
    {
        var settings = Read(("/c/My%20Key", []), ("/c/Routes/api%2Fv1", []), ("/c/100%", []));
        Assert.Equal(["100%", "My Key", "Routes:api/v1"], settings.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Names_ThatDifferInCaseOnly_AreReported()
    {
        var settings = Read(("/c/Price", "1"u8.ToArray()), ("/c/price", "2"u8.ToArray()));
        Assert.Equal("2", Assert.Single(settings).Value);
        Assert.Matches("/c/Price and /c/price .*same setting", Assert.Single(_reports));
    }

    /// <summary>
    /// Users who know appsettings.json expect the JSON to be parsed. Others store a service account key this way and read it as
    /// text.
    /// </summary>
    [Fact]
    public void Value_OfAJsonFile_IsReadAsTextWithAWarning()
    {
        var settings = Read(("/c/Shop.json", "{ \"Prices\": {} }"u8.ToArray()), ("/c/Log/System.Text.Json", "Warning"u8.ToArray()), ("/c/Text", "{}"u8.ToArray()));

        Assert.Equal("{ \"Prices\": {} }", settings["Shop.json"]);
        Assert.StartsWith("The file /c/Shop.json is one setting", Assert.Single(_reports), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[\"q\", \"r\"]")]
    [InlineData("[ 1, 2.5 ]")]
    public void Value_ThatIsAJsonArray_IsReadAsTextWithAWarning(string list)
    {
        var settings = Read(("/c/Suppliers", Encoding.UTF8.GetBytes(list + "\n")), ("/c/Pattern", "[0-9]"u8.ToArray()));

        Assert.Equal(list, settings["Suppliers"]);
        Assert.Contains("/c/Suppliers/0", Assert.Single(_reports), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("null")]
    public void Cache_Corrupt_IsReportedAndTreatedAsMissing(string content)
    {
        File.WriteAllText(_copy, content);
        Assert.Null(new SettingsCache(_copy, new("/c", []), _reports.Add).Read());
        Assert.Contains("is damaged", Assert.Single(_reports), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/staging at a:1, b:1", true)]
    [InlineData("/staging at b:1, c:1", true)]
    [InlineData("/staging", true)]
    [InlineData("/staging at c:1", false)]
    [InlineData("/production at a:1, b:1", false)]
    public async Task Cache_ReadForAnOrigin_IsUsedOnlyForTheSameSource(string origin, bool isUsed)
    {
        await new SettingsCache(_copy, new("/staging", ["a:1", "b:1"]), _reports.Add).SaveAsync(new() { ["a"] = "1" });

        var settings = new SettingsCache(_copy, SettingsOrigin.Parse(origin), _reports.Add).Read();

        Assert.Equal(isUsed ? "a" : null, settings?.Keys.Single());
        Assert.Equal(!isUsed, _reports.Exists(report => report.Contains("saved from /staging at a:1, b:1", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("A", "A", 11, false)]
    [InlineData("A", "A", 10, true)]
    [InlineData("A", "A", 9, true)]
    [InlineData("A", "B", 11, true)]
    [InlineData(null, "A", 11, true)]
    [InlineData(null, null, 11, true)]
    public async Task Cache_StoreIsEmpty_IsKeptUnlessItsOwnStoreDeletedIt(string? saved, string? now, long revision, bool isKept)
    {
        await new SettingsCache(_copy, new("/c", []), _reports.Add).SaveAsync(new() { ["a"] = "1" }, new(saved, new(10)));
        var restarted = new SettingsCache(_copy, new("/c", ["a:1"]), _reports.Add);

        Assert.Equal("a", restarted.Read()!.Keys.Single());
        Assert.Equal(isKept, restarted.FindSettingsToKeep(new(now, new(revision))) is not null);
    }

    [Fact]
    public async Task Cache_WrappedClientRereadsAnEmptyStore_IsKept()
    {
        var cache = new SettingsCache(_copy, new("/c", []), _reports.Add);

        await cache.SaveAsync(new() { ["a"] = "1" }, new(null, new(10)));

        Assert.NotNull(cache.FindSettingsToKeep(new(null, new(11))));
    }

    [Fact]
    public async Task Cache_IsEmptyLikeTheStore_HasNothingToKeep()
    {
        var cache = new SettingsCache(_copy, new("/c", []), _reports.Add);

        await cache.SaveAsync([], new("A", new(10)));

        Assert.Null(cache.FindSettingsToKeep(new("B", new(1))));
    }

    [Fact]
    public void Cache_DoesNotExist_IsNotReported()
    {
        File.Delete(_copy);

        Assert.Null(new SettingsCache(_copy, new("/c", []), _reports.Add).Read());
        Assert.Empty(_reports);
    }

    [Fact]
    public void Cache_IsLockedByAnotherProgram_IsReportedAndTreatedAsMissing()
    {
        using var other = File.Open(_copy, FileMode.Open, FileAccess.ReadWrite, FileShare.None);

        Assert.Null(new SettingsCache(_copy, new("/c", []), _reports.Add).Read());
        Assert.Contains(_copy, Assert.Single(_reports), StringComparison.Ordinal);
    }

    [Fact]
    public void Cache_OfAnEarlierVersion_IsUsed()
    {
        File.WriteAllText(_copy, """{"a": "1"}""");

        Assert.Equal("1", new SettingsCache(_copy, new("/c", ["a:1"]), _reports.Add).Read()!["a"]);
    }

    [UnixFact("file modes")]
    [UnsupportedOSPlatform("windows")]
    public async Task Cache_Saved_IsOwnerOnly()
    {
        await new SettingsCache(_copy, new("/c", []), _reports.Add).SaveAsync(new() { ["a"] = "1" });

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_copy));
    }

    [Fact]
    public async Task Cache_CannotBeWritten_KeepsThePreviousContent()
    {
        var copy = new SettingsCache(_copy, new("/c", []), _reports.Add);
        await copy.SaveAsync(new() { ["a"] = "1" });
        Directory.CreateDirectory($"{_copy}.{Environment.ProcessId}");

        await copy.SaveAsync(new() { ["a"] = "2" });
        Assert.Single(_reports);
        await copy.SaveAsync(new() { ["a"] = "3" });

        Directory.Delete($"{_copy}.{Environment.ProcessId}");
        Assert.Equal("1", copy.Read()!["A"]);
        Assert.Contains("is stale", Assert.Single(_reports), StringComparison.Ordinal);
    }

    /// <summary>The power loss leaves a partial temporary file next to the cache.</summary>
    [Fact]
    public async Task Cache_PowerLossBeforeTheRename_KeepsThePreviousContentAndIsReplacedLater()
    {
        var copy = new SettingsCache(_copy, new("/c", []), _reports.Add);
        await copy.SaveAsync(new() { ["a"] = "1" });
        File.WriteAllText($"{_copy}.{Environment.ProcessId}", "{ \"a\": ");
        Assert.Equal("1", copy.Read()!["a"]);

        await copy.SaveAsync(new() { ["a"] = "2" });

        Assert.Equal("2", copy.Read()!["a"]);
        Assert.Empty(_reports);
    }

    /// <summary>A power loss can leave an empty cache file with an earlier version.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Start_EmptyCacheAndUnreachableCluster_BehavesAsWithoutACache(bool isOptional)
    {
        File.WriteAllText(_copy, "");
        var builder = new ConfigurationBuilder().AddDoozer($"doozer:?ca=127.0.0.1:{TestPorts.Take()}", "/c", source =>
            (source.LastCopy, source.Optional, source.Timeout, source.Report) = (_copy, isOptional, TimeSpan.FromMilliseconds(1), _reports.Add));

        if (isOptional)
        {
            using var settings = (ConfigurationRoot)builder.Build();
            Assert.Empty(settings.AsEnumerable());
        }
        else
        {
            var error = Assert.Throws<DoozerUnavailableException>(builder.Build);
            Assert.Contains($"no last copy in {_copy} ", error.Message, StringComparison.Ordinal);
        }

        Assert.Contains("is damaged", _reports[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Start_ClusterIsUnresponsive_ReportsTheWaitAndItsCause()
    {
        var (client, source) = Unanswered(new(new TaskCompletionSource().Task) { Problem = "nobody answers at db1:8046" });
        source.Timeout = TimeSpan.FromSeconds(60);
        source.Report = message =>
        {
            _reports.Add(message);
            client.Dispose();
        };

        Assert.Throws<ObjectDisposedException>(() => new ConfigurationBuilder().Add(source).Build());

        Assert.Matches("waiting .* /c,.* 60 s.* db1 .*nobody answers at db1:8046", Assert.Single(_reports));
    }

    /// <summary>
    /// On a busy machine the first connection takes longer, and a healthy cluster would be reported as unresponsive.
    /// </summary>
    [Fact]
    public void Start_ConnectionMakesProgress_KeepsWaitingWithoutAWarning()
    {
        var connection = new ClusterConnection(new TaskCompletionSource().Task);
        var nearerAt = TimeProvider.System.GetTimestamp() + (TimeProvider.System.TimestampFrequency / 5);
        connection.Progress.Advance(ConnectionStep.Reached, nearerAt);
        var (client, source) = Unanswered(connection);
        var saidAt = new List<long>();
        (source.Timeout, source.Optional) = (TimeSpan.FromMilliseconds(20), true);
        source.Report = message =>
        {
            saidAt.Add(TimeProvider.System.GetTimestamp());
            _reports.Add(message);
        };

        new ConfigurationBuilder().Add(source).Build();

        Assert.All(saidAt, at => Assert.True(at > nearerAt));
        Assert.StartsWith("The cluster at db1 does not answer", _reports[^1], StringComparison.Ordinal);
        client.Dispose();
    }

    /// <summary>Covers Microsoft's package, Swashbuckle and NSwag.</summary>
    [Theory]
    [InlineData("GetDocument.Insider")]
    [InlineData("dotnet-swagger")]
    [InlineData("NSwag.AspNetCore.Launcher")]
    public void Provider_DuringOpenApiDocumentGeneration_SkipsTheCluster(string tool)
    {
        var source = new DoozerConfigurationSource("c", "/c", () => throw new NotSupportedException("the provider contacted the cluster")) { EntryAssemblyName = tool };

        new ConfigurationBuilder().Add(source).Build();

        var other = new DoozerConfigurationSource("c", "/c", () => throw new NotSupportedException("the provider contacted the cluster"));
        Assert.Throws<NotSupportedException>(() => new ConfigurationBuilder().Add(other).Build());
    }

    private static (DoozerClient Client, DoozerConfigurationSource Source) Unanswered(ClusterConnection connection)
    {
        var client = new DoozerClient(() => throw new NotSupportedException(), null, connection, null);
        return (client, new DoozerConfigurationSource("db1", "/c", () => client) { SlowStartThreshold = TimeSpan.FromMilliseconds(1) });
    }

    private static DoozerState Set(DoozerState state, string value, IEnumerable<string> paths) => state.Apply([.. paths.Select(
        path => new DoozerEvent(DoozerEventKind.Set, path, Encoding.UTF8.GetBytes(value), state.Revision.Next, null))]);

    private Dictionary<string, string?> Read(params (string Path, byte[] Value)[] files) =>
        new SettingFiles("/c", _reports.Add).Read(files.Select(file => new DoozerEntry(file.Path, file.Value, new(1))))
            .Values.ToDictionary(StringComparer.OrdinalIgnoreCase);
}
