using System.Text;
using Doozer.Cli.Importing;
using Doozer.Cli.Tests.Support;

namespace Doozer.Cli.Tests.Importing;

public sealed class ImportTests : GatewayTest
{
    [Theory]
    [InlineData("etcd.json")]
    [InlineData("consul.json")]
    public async Task Import_RealExport_KeepsEveryByte(string name)
    {
        CommandResult result = await RunAsync("import", Path.Combine(AppContext.BaseDirectory, "Importing", "Exports", name));

        Assert.Equal((0, "imported into /: 5 new, 0 changed, 0 unchanged\n"), (result.ExitCode, result.Output));
        Assert.Equal(name == "etcd.json", result.Error.Contains("'/app/leader' belongs to a lease", StringComparison.Ordinal));
        Assert.Equal(Enumerable.Range(0, 256).Select(number => (byte)number), Store.Current.Get("/app/binary").Value.ToArray());
        Assert.Equal(
            ("one\r\ntwo\n\n", @"\\files\reports", ""),
            (TextAt("/app/lines"), TextAt("/app/share"), TextAt("/app/empty")));
        Assert.Equal("Grüße 🙂", TextAt("/app/gr%C3%B6%C3%9Fe%20%E6%97%A5%E6%9C%AC"));
        Assert.StartsWith("Error: cannot export /app/binary", (await RunAsync("export", "/app")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", "// shop\r\n{ \"Db\": { \"Host\": \"ü\", /* old */ }, }")]
    [InlineData("utf-16", "{\r\n\"Db:Host\": \"ü\"}\r\n")]
    [InlineData("utf-16", "# shop\r\n\r\nexport Db__Host = \"ü\" # comment")]
    [InlineData("utf-16BE", "[{\"key\": \"Db/Host\", \"flags\": 0, \"value\": \"w7w=\"}]")]
    public async Task Import_SavedByEditors_MatchesCleanInput(string encoding, string text)
    {
        Encoding format = Encoding.GetEncoding(encoding);

        CommandResult result = await new CommandRun().RunAsync(
            ["-a", Uri, "import", "-"], [.. format.Preamble, .. format.GetBytes(text)]);

        Assert.Equal((0, "", "ü"), (result.ExitCode, result.Error, TextAt("/Db/Host")));
    }

    [Theory]
    [InlineData(@"A=CORP\tom#1 # comment", @"CORP\tom#1")]
    [InlineData(@"A='${B} \n'", @"${B} \n")]
    [InlineData("A=\"one\\n\\\"two\\\"\r\ndb\\\\SQL\"", "one\n\"two\"\ndb\\SQL")]
    [InlineData(@"A=""db\SQL""", @"db\SQL")]
    [InlineData(@"A=""C:\\temp\\new""", @"C:\temp\new")]
    [InlineData(@"A='C:\Users\tom\new'", @"C:\Users\tom\new")]
    [InlineData("A= # nothing", "")]
    [InlineData(@"A='Joe\'s corner'", "Joe's corner")]
    [InlineData(@"A='C:\data\' # comment", @"C:\data\")]
    [InlineData("A: http://x?y=1", "http://x?y=1")]
    [InlineData("HTTP_PROXY\nexport B # comment\nA=1", "1")]
    [InlineData("B=x\nC=\nA=\"${B} ${C:-y} ${C-z}${D-w} \\${B} \\$B\"", "x y w ${B} $B")]
    [InlineData("A='Host=$HOST #1'", "Host=$HOST #1")]
    [InlineData("A=5$ or $5", "5$ or $5")]
    [InlineData("B='${C}'\nA=${B}/1", "${C}/1")]
    [InlineData("A=1\nA=x=y", "x=y")]
    public async Task Import_EnvValue_FollowsItsQuotes(string text, string expected)
    {
        Assert.Equal(0, (await ImportAsync(text)).ExitCode);
        Assert.Equal(expected, TextAt("/A"));
    }

    [Theory]
    [InlineData("", "the input is empty")]
    [InlineData("{\n\"a\": 1\n\"b\": 2}", "line 3: invalid JSON at column 1")]
    [InlineData("{\"a\": tru, \"b\": \"hunter2\"}", "line 1: invalid JSON")]
    [InlineData("{\"a\": [1,\n", "invalid JSON")]
    [InlineData("{}\n{}", "line 2: invalid JSON")]
    [InlineData("{\"a\": \"\\ud800\"}", "line 1: a \\u escape")]
    [InlineData("[1]", "line 1: expected the output of 'consul kv export'")]
    [InlineData("[{\"key\": \"a\", \"flags\": 0, \"value\": \"hunter2!\"}]", "line 1: 'a' has a value that is not valid Base64")]
    [InlineData("[{\"key\": \"a\", \"value\": \"hunter2!\"}]", "the format is ambiguous")]
    [InlineData("[{\"key\": \"Shop:Port\", \"value\": \"8080\"}]", "the format is ambiguous")]
    [InlineData("{\"items\": [{\"key\": \"a\", \"value\": \"\", \"tags\": {}}], \"@nextLink\": \"/kv\"}", "is incomplete")]
    [InlineData("hunter2", "neither JSON nor NAME=VALUE")]
    [InlineData("Db:\n  Password: hunter2", "line 2: an indented 'NAME: VALUE' looks like nested YAML")]
    [InlineData("A=hunter2$$", "line 1: 'A' contains $$")]
    [InlineData("HOST=db\nA=Host=$hunter2", "line 2: 'A' contains a $")]
    [InlineData("A=\"$(hunter2)\"", "line 1: 'A' contains a $")]
    [InlineData("A= #hunter2", "line 1: 'A' would be empty")]
    [InlineData("A=1\n\ufeffB=hunter2", "line 2: the line starts with an invisible byte order mark")]
    [InlineData("A=${PATH}", "not an earlier variable")]
    [InlineData("A=${hunter2", "has ${ without }")]
    [InlineData("[{\"key\": \"a//b\", \"value\": \"\"}]", "line 1: 'a//b' has an empty name")]
    [InlineData("{\"header\": {\"raft_term\": 2}, \"kvs\": [], \"more\": true}", "line 1: the export is incomplete")]
    [InlineData("A=1\nhunter2!", "line 2: expected NAME=VALUE")]
    [InlineData("A=1\nB=\"hunter2\nC=3", "line 2: the value of B has no closing \"")]
    [InlineData("A=${B}", "line 1: 'A' contains ${...}")]
    [InlineData("A=\"C:\\temp\"", "line 1: 'A' looks like a Windows path")]
    [InlineData("B=1\nA=\"C:\\Users\\tom\\new\"", @"line 2: 'A' looks like a Windows path, but \t is an escape")]
    [InlineData(@"A=""logs\new\hunter2""", @"not an escape, but \n is an escape in double quotes; use single quotes")]
    [InlineData("ctl__name=x", "reserved for the cluster")]
    public async Task Import_BadInput_NamesLineAndCauseButNoValue(string text, string expected)
    {
        CommandResult result = await ImportAsync(text);

        Assert.Equal((2, 0), (result.ExitCode, Store.Current.Revision.Value - 6));
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(@".\reporting", true)]
    [InlineData(@"..\new", true)]
    [InlineData(@"\\files\new", true)]
    [InlineData(@"CORP\tom", true)]
    [InlineData(@"Data Source=C:\new.db", true)]
    [InlineData(@"one\ntwo", false)]
    [InlineData(@"one\r\ntwo", false)]
    public async Task Import_EscapeInDoubleQuotes_IsRejectedIfItLooksLikeAPath(string value, bool isPath)
    {
        CommandResult result = await ImportAsync($"A=\"{value}\"");

        Assert.Equal(isPath ? 2 : 0, result.ExitCode);
        Assert.Equal(isPath, result.Error.Contains("looks like a path", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("utf-16", new byte[] { 0x0a })]
    [InlineData("utf-16BE", new byte[] { 0xd8, 0x00, 0x00, 0x0a })]
    [InlineData("utf-32", new byte[] { 0x0a })]
    public async Task Import_DamagedText_IsRejectedInEveryEncoding(string encoding, byte[] damage)
    {
        Encoding format = Encoding.GetEncoding(encoding);

        CommandResult result = await new CommandRun().RunAsync(
            ["-a", Uri, "import", "-"], [.. format.Preamble, .. format.GetBytes("A=1\nPassword=tea"), .. damage]);

        Assert.Equal((2, 0), (result.ExitCode, Store.Current.Revision.Value - 6));
        Assert.Contains("line 2: the text is not valid", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(64)]
    [InlineData(128, "--overwrite")]
    public async Task Import_LongPathsAndValuesAtTheLimit_FitsEachTransactionInAFrame(int count, params string[] options)
    {
        (string name, string value) = (new('k', 900), new('v', (1 << 20) / count));

        CommandResult result = await ImportAsync(
            string.Concat(Enumerable.Range(0, count).Select(index => $"{name}{index}={value}\n")), options);

        Assert.Equal((0, $"imported into /: {count} new, 0 changed, 0 unchanged\n"), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData(ImportFile.DepthMax, 0)]
    [InlineData(ImportFile.DepthMax + 1, 2)]
    public async Task Import_Nesting_IsLimited(int depth, int exitCode) => Assert.Equal(
        exitCode, (await ImportAsync($"{string.Concat(Enumerable.Repeat("{\"a\":", depth))}1{new string('}', depth)}")).ExitCode);

    [Fact]
    public async Task Import_SeveralProblems_ListsAllAndWritesNothing()
    {
        Store.Set("/c/file", "x");
        long revision = Store.Set("/c/dir/x", "x");

        CommandResult result = await ImportAsync(
            $"ok=1\na=1\nA__b=1\na__c=1\nOK=2\nfile__x=1\ndir=1\nbig={new string('x', 2 << 20)}", "--prefix", "/c");

        Assert.Equal(
            ["line 2: 'a'", "line 5: 'OK'", "line 6: 'file:x'", "line 7: 'dir'", "line 8: 'big'", "Error: the input"],
            result.Error.TrimEnd().Split('\n').Select(line => string.Join(' ', line.Split(' ')[..3])));
        Assert.Equal((2, revision), (result.ExitCode, Store.Current.Revision.Value));
        Assert.Contains(
            "/c/file, which is a file", (await ImportAsync("a=1", "--prefix", "/c/file/y")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_ValuesDiffer_NeedsOverwriteAndIsOneTransaction()
    {
        Store.Set("/c/Same", "1\n");
        Store.Set("/c/Kept", "1");
        long revision = Store.Set("/c/db:host", "old");
        const string Text = """{"Same": 1, "Db": {"Host": "new"}, "Port": 80}""";

        Assert.Equal(1, (await ImportAsync(Text, "--prefix", "/c")).ExitCode);
        Assert.Equal(
            "- /c/db:host old\n+ /c/db:host new\n+ /c/Port 80\n"
            + "dry run for /c: 1 new, 1 changed, 1 unchanged; needs --overwrite\n",
            (await ImportAsync(Text, "--prefix", "/c", "--dry-run")).Output);
        Assert.Equal(revision, Store.Current.Revision.Value);

        int transactions = 0;
        Store.OnWrite = _ =>
        {
            transactions++;
            return Task.FromResult<Orleans.Doozer.Grains.WriteReply?>(null);
        };
        CommandResult result = await ImportAsync(Text, "--prefix", "/c/", "--overwrite");
        Assert.Equal(
            (1, "new", "doozer: /c/Kept is not in the input and is kept\n"),
            (transactions, TextAt("/c/db:host"), result.Error));
    }

    [Fact]
    public async Task Import_FileIsCreatedConcurrently_DoesNotOverwriteIt()
    {
        Store.OnWrite = _ =>
        {
            Store.Set("/a", "theirs");
            return Task.FromResult<Orleans.Doozer.Grains.WriteReply?>(null);
        };

        Assert.Equal((1, "theirs"), ((await ImportAsync("a=ours")).ExitCode, TextAt("/a")));
    }

    [Theory]
    [InlineData("""[{"key": "a", "value": "eA=="}]""", "/a")]
    [InlineData("""{"items": [{"key": "a", "value": "x", "label": "A"}]}""", "/items/0/value")]
    public async Task Import_AmbiguousButLikelyFormat_WarnsAndNamesTheOption(string text, string path)
    {
        CommandResult result = await ImportAsync(text);

        Assert.Equal((0, "x"), (result.ExitCode, TextAt(path)));
        Assert.Contains("--format azure", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_NullHasNoStoredValue_NamesItAndNeedsNoFlag()
    {
        CommandResult result = await ImportAsync("""{"Name": "shop", "Proxy": null, "Cloud": {}}""", "--prefix", "/c");

        Assert.Equal((0, "shop"), (result.ExitCode, TextAt("/c/Name")));
        Assert.Contains("'Proxy' (and 1 more)", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_NullHidesAStoredValue_NeedsOverwriteAndDeletesIt()
    {
        Store.Set("/c/shop/proxy", "http://dev");
        Store.Set("/c/Db/Host", "db");
        const string Text = """{"Shop": {"Proxy": null}, "Db": {}}""";

        Assert.Equal((1, "http://dev"), ((await ImportAsync(Text, "--prefix", "/c")).ExitCode, TextAt("/c/shop/proxy")));
        CommandResult result = await ImportAsync(Text, "--prefix", "/c", "--overwrite");

        Assert.Equal("imported into /c: 0 new, 0 changed, 0 unchanged, 1 deleted\n", result.Output);
        Assert.Equal((null, "db"), (TextAt("/c/shop/proxy"), TextAt("/c/Db/Host")));
    }

    [Fact]
    public async Task Import_Prune_MakesTheDirectoryMatchInOneTransaction()
    {
        Array.ForEach(["/c/Flag", "/c/List/0", "/c/Old", "/c/Same", "/cc"], path => Store.Set(path, "1"));
        const string Text = "Flag__On=2\nList=3\nSame=1";
        Assert.EndsWith(
            "- /c/Old 1\ndry run for /c: 2 new, 0 changed, 1 unchanged, 3 deleted\n",
            (await ImportAsync(Text, "--prefix", "/c", "--prune", "--dry-run")).Output,
            StringComparison.Ordinal);
        int transactions = 0;
        Store.OnWrite = _ =>
        {
            transactions++;
            return Task.FromResult<Orleans.Doozer.Grains.WriteReply?>(null);
        };

        CommandResult result = await ImportAsync(Text, "--prefix", "/c", "--prune");

        Assert.Equal((0, "", 1), (result.ExitCode, result.Error, transactions));
        Assert.Equal("/c/Flag/On 2\n/c/List 3\n/c/Same 1\n/cc 1\n", (await RunAsync("dump", "/c**")).Output);
    }

    [Theory]
    [InlineData("a=1", "/", 2)]
    [InlineData("{}", "/c", 2)]
    [InlineData("a=1", "/c", 1)]
    public async Task Import_PruneOfRootOrByEmptyInputOrOfAModifiedFile_DeletesNothing(string text, string prefix, int exitCode)
    {
        Store.Set("/c/old", "1");
        Store.OnWrite = _ =>
        {
            Store.Set("/c/old", "theirs");
            return Task.FromResult<Orleans.Doozer.Grains.WriteReply?>(null);
        };

        Assert.Equal(exitCode, (await ImportAsync(text, "--prefix", prefix, "--prune-all")).ExitCode);
        Assert.NotNull(TextAt("/c/old"));
    }

    [Theory]
    [InlineData("[ITEMS]")]
    [InlineData("""{"items": [ITEMS]}""")]
    public async Task Import_AzureExport_LayersLabelsAndFollowsContentTypes(string envelope)
    {
        string text = envelope.Replace("ITEMS", """
            {"key": "Port", "value": "8080", "label": "prod", "tags": {}},
            {"key": "Port", "value": "80", "label": null},
            {"key": "Port", "value": "81", "label": "dev"},
            {"key": "Db", "value": "{\"Hosts\": [\"a\"]}", "contentType": "application/json"},
            {"key": "Secret", "value": "{}", "content_type": "application/vnd.microsoft.appconfig.keyvaultref+json"},
            {"key": ".appconfig.featureflag/A", "value": "{\"id\": \"A\", \"enabled\": true}", "content_type": "FLAG"},
            {"key": ".appconfig.featureflag/B", "content_type": "FLAG", "value":
              "{\"id\": \"B\", \"enabled\": true, \"conditions\": {\"client_filters\": [{\"name\": \"P\", \"parameters\": {\"V\": 5}}]}}"},
            {"key": ".appconfig.featureflag/C", "value": "{\"id\": \"C\", \"variants\": [{\"name\": \"v\"}]}", "content_type": "FLAG"}
            """.Replace("FLAG", "application/vnd.microsoft.appconfig.ff+json;charset=utf-8", StringComparison.Ordinal), StringComparison.Ordinal);
        Store.Set("/c/Secret", "kept");

        Assert.Contains(@"3 labels ('\0', 'dev', 'prod')", (await ImportAsync(text)).Error, StringComparison.Ordinal);
        Assert.Contains("no key with the label 'test'", (await ImportAsync(text, "--label", "test")).Error, StringComparison.Ordinal);
        Assert.Equal(0, (await ImportAsync(text, "--prefix", "/c", "--label", @"\0,prod", "--prune")).ExitCode);
        Assert.Equal(
            [
                "/c/Db/Hosts/0 a", "/c/FeatureManagement/A True", "/c/FeatureManagement/B/EnabledFor/0/Name P",
                "/c/FeatureManagement/B/EnabledFor/0/Parameters/V 5", "/c/Port 8080", "/c/Secret kept",
                "/c/feature_management/feature_flags/0/id C", "/c/feature_management/feature_flags/0/variants/0/name v",
            ],
            (await RunAsync("dump", "/c/**")).Output.TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task Export_Directory_IsNestedJsonThatImportsUnchanged()
    {
        await ImportAsync("On=True\nHosts__0=a+b\nHosts__1=007\nRate=1.50\n", "--prefix", "/c");

        string json = (await RunAsync("export", "/c")).Output;

        Assert.Equal(
            """{"Hosts":["a+b","007"],"On":true,"Rate":1.50}""", string.Concat(json.Where(character => character > ' ')));
        Assert.Equal("imported into /c: 0 new, 0 changed, 4 unchanged\n", (await ImportAsync(json, "--prefix", "/c")).Output);
        Assert.Equal(3, (await RunAsync("export", "/missing")).ExitCode);
    }

    private string? TextAt(string path) => Store.Current.GetEntry(path)?.Text;
}
