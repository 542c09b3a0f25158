using Doozer.Cli.CommandLine;
using Doozer.Cli.Tests.Support;
using Doozer.Cli.Verbs;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData("Error: missing command", "doozer -h")]
    [InlineData("Error: unknown command: xyzzy", "doozer -h", "xyzzy")]
    [InlineData("Error: unknown command: xyzzy", "doozer -h", "xyzzy", "get", "/x")]
    [InlineData("Error: unknown command: xyzzy", "doozer -h", "help", "xyzzy")]
    [InlineData("Error: unknown command: xyzzy", "doozer -h", "xyzzy", "-h")]
    [InlineData("Error: unknown option: -z", "doozer -h", "-z", "get", "/x")]
    [InlineData("Error: unknown option: -z", "doozer -h", "-z")]
    [InlineData("Error: get: unknown option: -z", "doozer help get", "get", "-z")]
    [InlineData("Error: unknown command: statsu (did you mean status?)", "doozer -h", "statsu")]
    [InlineData("Error: unknown command: memebrs (did you mean members?)", "doozer -h", "help", "memebrs")]
    [InlineData("Error: unknown command: improt (did you mean import?)", "doozer -h", "improt")]
    [InlineData("Error: unknown command: delete (did you mean rm?)", "doozer -h", "delete", "/x")]
    [InlineData("Error: unknown command: list (did you mean ls?)", "doozer -h", "list")]
    [InlineData("Error: rm: wrong number of arguments, usage: doozer rm [--recursive] <path>", "doozer help rm", "rm", "-r", "/x")]
    [InlineData("Error: unknown option: --versoin (did you mean --version?)", "doozer -h", "--versoin")]
    [InlineData("Error: status: unknown option: --jsno (did you mean --json?)", "doozer help status", "status", "--jsno")]
    [InlineData("Error: get: unknown option: --timeuot=5s (did you mean --timeout?)", "doozer help get", "get", "/a", "--timeuot=5s")]
    [InlineData("Error: get: wrong number of arguments, usage: doozer get <path>", "doozer help get", "get")]
    [InlineData("Error: get: wrong number of arguments, usage: doozer get <path>", "doozer help get", "get", "/a", "/b")]
    [InlineData("Error: set: wrong number of arguments, usage: doozer set <path> <rev> [value]", "doozer help set", "set", "/a")]
    [InlineData("Error: rev: wrong number of arguments, usage: doozer rev", "doozer help rev", "rev", "/a")]
    [InlineData("Error: bad revision: give a whole number after the path", "doozer help set", "set", "/a", "abc")]
    [InlineData("Error: bad revision \"9223372036854775808\": give a whole number", "doozer help del", "del", "/a", "9223372036854775808")]
    [InlineData("Error: bad revision \"1.5\": give a whole number", "doozer help get", "-r", "1.5", "get", "/a")]
    [InlineData("Error: the option -r needs a value", "doozer help get", "get", "/a", "-r")]
    [InlineData("Error: the option -a needs a value", "doozer -h", "-a")]
    [InlineData("Error: -t: \"5\" is not a duration; write it like 250ms or 1m30s, at most 49d", "doozer help wait", "wait", "-t", "5", "/a")]
    [InlineData("Error: -t: \"soon\" is not a duration; write it like 250ms or 1m30s, at most 49d", "doozer help status", "status", "--timeout", "soon")]
    [InlineData("Error: get: unknown option: --json", "doozer help get", "get", "--json", "/a")]
    [InlineData("Error: status: unknown option: --force", "doozer help status", "status", "--force")]
    [InlineData("Error: status: wrong number of arguments, usage: doozer status", "doozer help status", "status", "/a")]
    [InlineData("Error: members: wrong arguments, usage: doozer members [add|remove <node>]", "doozer help members", "members", "add")]
    [InlineData("Error: members: wrong arguments, usage: doozer members [add|remove <node>]", "doozer help members", "members", "drop", "X")]
    [InlineData("Error: members: --slot works only with 'add'", "doozer help members", "members", "remove", "X", "--slot", "1")]
    [InlineData("Error: --slot: \"one\" is not a whole number from 0 to 2147483647", "doozer help members", "members", "add", "X", "--slot", "one")]
    [InlineData("Error: bad URI \"http://x\": it must start with doozer:?, for example doozer:?ca=127.0.0.1:8046", "doozer -h", "rev", "-a", "http://x")]
    public async Task UsageError_AnyKind_PrintsOneLineWithAHint(string line, string hint, params string[] args)
    {
        CommandResult result = await CommandRun.OfAsync(args);

        Assert.Equal(2, result.ExitCode);
        Assert.Equal($"{line}; run '{hint}'\n", result.Error);
        Assert.Empty(result.Output);
    }

    /// <summary>Scripts write arbitrary values, including ones that look like options.</summary>
    [Theory]
    [InlineData("--help", "set", "/x", "-1", "--help")]
    [InlineData("-v", "add", "/x", "-v")]
    [InlineData("-a", "set", "/x", "-1", "-a")]
    [InlineData("-t", "set", "/x", "-1", "-t", "-r", "3")]
    [InlineData("-----BEGIN PRIVATE KEY-----\nAA==\n", "set", "-r", "3", "/x", "-1", "-----BEGIN PRIVATE KEY-----\nAA==\n")]
    [InlineData("-a=doozer:?ca=other", "set", "/x", "-1", "--", "-a=doozer:?ca=other")]
    [InlineData("--", "add", "/x", "--", "--")]
    [InlineData("v", "set", "/x", "-1", "-r=3", "v")]
    [InlineData("v", "set", "/x", "-1", "-r", "3", "v")]
    [InlineData("input", "set", "/x", "-1", "-r", "3")]
    public async Task Value_ThatLooksLikeAnOption_IsWrittenUnchanged(string expected, params string[] args)
    {
        string? written = null;
        await using var peer = ScriptedPeer.Answering(request =>
        {
            written = request.Value.ToStringUtf8();
            return new Response { Rev = 8 };
        });

        CommandResult result = await CommandRun.WithInputAsync("input", ["-a", peer.Uri, .. args]);

        Assert.Equal((0, "8\n", "", expected), (result.ExitCode, result.Output, result.Error, written));
    }

    /// <summary>The value may be a password.</summary>
    [Theory]
    [InlineData("write -- before a value", "set", "/x", "-1", "-a=hunter2")]
    [InlineData("write -- before a value", "set", "/x", "-1", "--timeout:hunter2", "-r", "3")]
    [InlineData("write -- before a value", "set", "/x", "-1", "--")]
    [InlineData("write -- before a value", "set", "/x", "-hunter2")]
    [InlineData("bad revision", "set", "/x", "hunter2")]
    [InlineData("wrong number", "set", "/x", "-1", "-hunter2", "hunter2")]
    [InlineData("wrong number", "add", "/x", "-1", "hunter2")]
    public async Task Value_InTheWrongPosition_IsRejectedAndNotEchoed(string expected, params string[] args)
    {
        CommandResult result = await CommandRun.OfAsync(args);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task LeaderValue_ThatLooksLikeAnOption_IsAccepted()
    {
        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={ScriptedPeer.DeadAddress()}", "elect", "x", "--value", "--help", "--", "true");

        Assert.Equal((125, ""), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData("-v")]
    [InlineData("get", "-v")]
    [InlineData("--version")]
    public async Task Version_Requested_IsPrinted(params string[] args)
    {
        CommandResult result = await CommandRun.OfAsync(args);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Matches(@"^doozer 0\.1\.0( \([0-9a-f]{12}\))?\n$", result.Output);
    }

    /// <summary>The version number must remain the second word, because scripts parse it.</summary>
    [Theory]
    [InlineData("27fef2aa9c963faa40ef49ec759628a4e48e8d1a", "0.1.0 (27fef2aa9c96)")]
    [InlineData("dev", "0.1.0 (dev)")]
    [InlineData("", "0.1.0")]
    public void Version_BuiltFromARepository_NamesTheRevision(string revision, string expected) =>
        Assert.Equal(expected, BuildName.Of("0.1.0", revision));

    [Theory]
    [InlineData("-h")]
    [InlineData("--help")]
    [InlineData("help")]
    public async Task Help_WithoutCommand_ListsEveryVerbInOneGroup(params string[] args)
    {
        CommandResult result = await CommandRun.OfAsync(args);

        Assert.Equal(0, result.ExitCode);
        Assert.All(VerbList.All, verb =>
            Assert.Single(result.Output.Split('\n'), line => line.StartsWith($"  {verb.Usage} ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Help_EveryVerb_IsTheSameInAllThreeForms()
    {
        foreach (Verb verb in VerbList.All)
        {
            CommandResult byCommand = await CommandRun.OfAsync("help", verb.Name);
            CommandResult optionAfter = await CommandRun.OfAsync(verb.Name, "-h");
            CommandResult optionBefore = await CommandRun.OfAsync("-h", verb.Name);

            Assert.StartsWith($"Usage: doozer [options] {verb.Usage}\n\n", byCommand.Output, StringComparison.Ordinal);
            Assert.Equal(byCommand.Output, optionAfter.Output);
            Assert.Equal(byCommand.Output, optionBefore.Output);
        }
    }

    [Fact]
    public void Verbs_OriginalAndAdded_AreAllPresent() =>
        Assert.Equal(
            [
                "access", "add", "backup", "bench", "completion", "del", "delall", "du", "dump", "elect", "encrypt", "export",
                "find", "get", "grain", "help", "import", "job", "jobs", "leader", "lease", "load", "lock", "locks", "log", "ls",
                "members", "nop", "put", "rev", "rm", "rollback", "secret", "self", "set", "stat", "status", "streams", "touch",
                "txn", "versions", "wait", "watch",
            ],
            VerbList.All.Select(verb => verb.Name));

    [Theory]
    [InlineData("-a URI -r 7 get /x")]
    [InlineData("get -a URI -r 7 /x")]
    [InlineData("-a URI get /x -r 7")]
    [InlineData("get /x -r=7 -a=URI")]
    [InlineData("-r 3 -a doozer:?ca=unused get -a URI -r 7 /x")]
    public async Task Options_BeforeAndAfterTheVerb_AreRead(string line)
    {
        await using var peer = ScriptedPeer.Answering(request => new Response
        {
            Value = Google.Protobuf.ByteString.CopyFromUtf8($"{request.Verb} {request.Path} {request.Rev}"),
        });

        CommandResult result = await CommandRun.OfAsync(line.Replace("URI", peer.Uri, StringComparison.Ordinal).Split(' '));

        Assert.Equal((0, "1 /x 7"), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData("-1", -1)]
    [InlineData("0", 0)]
    [InlineData("9223372036854775807", long.MaxValue)]
    public async Task Revision_AsArgument_MayBeNegative(string text, long expected)
    {
        long seen = long.MinValue;
        await using var peer = ScriptedPeer.Answering(request =>
        {
            seen = request.Rev;
            return new Response();
        });

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "del", "/x", text);

        Assert.Equal((0, expected), (result.ExitCode, seen));
    }

    [Fact]
    public async Task Uri_InEnvironment_IsUsedUnlessGiven()
    {
        await using var fromEnvironment = ScriptedPeer.Answering(_ => new Response { Rev = 1 });
        await using var fromOption = ScriptedPeer.Answering(_ => new Response { Rev = 2 });
        var first = new CommandRun { Environment = { ["DOOZER_URI"] = fromEnvironment.Uri } };
        var second = new CommandRun { Environment = { ["DOOZER_URI"] = fromEnvironment.Uri } };

        Assert.Equal("1\n", (await first.RunAsync(["rev"], [])).Output);
        Assert.Equal("2\n", (await second.RunAsync(["rev", "-a", fromOption.Uri], [])).Output);
    }

    [Fact]
    public async Task Path_OfAnyShape_IsValidatedByTheServer()
    {
        var seen = new List<string>();
        await using var peer = ScriptedPeer.Answering(request =>
        {
            seen.Add(request.Path);
            return new Response { ErrCode = ServerError.BadPath };
        });
        string[] paths = ["no-slash", "@file", "", "get", "/a b", "[x]"];

        foreach (string path in paths)
        {
            CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "get", path);
            Assert.Equal(2, result.ExitCode);
            Assert.StartsWith($"Error: BAD_PATH: the node rejects the path \"{path}\"; ", result.Error, StringComparison.Ordinal);
        }

        Assert.Equal(paths, seen);
    }
}
