using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Tests delall, and the hints for a directory path where only files can match.</summary>
public sealed class DelAllTests : IAsyncLifetime
{
    private GatewayHost _host = null!;

    public async Task InitializeAsync() => _host = await GatewayHost.StartAsync();

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task DelAll_MoreFilesThanFitInOneTransaction_DeletesThemAndNothingElse()
    {
        var lease = new LeaseId(7);
        await WriteAsync(new(WriteKind.Set, lease.Path, "1000 me"u8.ToArray()));
        await WriteAsync(new(WriteKind.Set, "/app/lock", "held"u8.ToArray(), lease));
        _host.Store.Set("/other", "x");
        for (int number = 0; number < 100; number++)
        {
            _host.Store.Set($"/app/{number % 7}/{number}", "x");
        }

        CommandResult planned = await RunAsync("delall", "/app/**", "--dry-run");
        Assert.Equal((0, 100), (planned.ExitCode, planned.Output.Count(character => character == '\n')));
        Assert.True(_host.Store.Current.Stat("/app/0/0").Revision.IsFile);

        long before = _host.Store.Current.Revision.Value;
        CommandResult deleted = await RunAsync("delall", "/app/**");
        Assert.Equal((0, "deleted 100 files; 1 stay, because they vanish with a lease ('doozer lease')\n"), (deleted.ExitCode, deleted.Output));
        string program = $"doozer -a 'doozer:?ca={_host.Address}'";
        Assert.Equal($"to restore them: {program} -r {before} dump '/app/**' | {program} load\n", deleted.Error);
        Assert.Equal("/other x\n", (await RunAsync("dump", "/**")).Output);
        Assert.Equal(100, (await RunAsync("-r", $"{before}", "dump", "/app/**")).Output.Count(character => character == '\n'));

        long files = _host.Store.Current.FileCount;
        Assert.Equal("deleted 1 file; 1 stay, because they vanish with a lease ('doozer lease')\n", (await RunAsync("delall", "/**", "--force")).Output);
        Assert.Equal(files - 1, _host.Store.Current.FileCount);
    }

    [Theory]
    [InlineData("/**")]
    [InlineData("/*")]
    [InlineData("/*/**")]
    public async Task DelAll_GlobWithOnlyWildcards_NeedsForce(string glob)
    {
        CommandResult result = await CommandRun.OfAsync("delall", glob);

        Assert.Equal((2, $"Error: delall: {glob} matches every application's files; to delete them all, add --force; run 'doozer help delall'\n"), (result.ExitCode, result.Error));
    }

    [Fact]
    public async Task DelAll_FileIsChangedMeanwhile_StopsThere()
    {
        var store = new SingleNodeStore();
        for (int number = 10; number < 90; number++)
        {
            store.Set($"/{number}", "x");
        }

        byte[][] chunks = [.. Backup.Encode(store.Current, Glob.Everything)];
        int commits = 0;
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(request => request.Verb switch
        {
            DoozerVerb.Stat => new Response { Rev = request.Path == "/80" ? 99 : store.Current.Stat(request.Path).Revision.Value },
            DoozerVerb.Snapshot => new Response { Rev = 9, Value = ByteString.CopyFrom(chunks[request.Offset]) },
            DoozerVerb.Status => new Response { Value = new StatusReport { Joined = true }.ToByteString() },
            _ => new Response { Value = new TransactionAnswer { Succeeded = ++commits == 1 }.ToByteString() },
        }))
        {
            IsOld = false,
        };

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "delall", "/??");

        Assert.Equal((2, 1), (commits, result.ExitCode));
        Assert.Equal("Error: /80 was modified concurrently; run the command again; 64 of 80 files were already deleted\n", result.Error);
    }

    /// <summary>An earlier attempt, whose response was lost, is still deleting files while this one reads.</summary>
    [Fact]
    public async Task DelAll_FilesAreDeletedConcurrently_DeletesTheOthers()
    {
        var store = new SingleNodeStore();
        Array.ForEach(["/a", "/b", "/c"], path => store.Set(path, "x"));
        byte[][] chunks = [.. Backup.Encode(store.Current, Glob.Everything)];
        var deleted = new List<string>();
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(request => request.Verb switch
        {
            DoozerVerb.Stat => new Response { Rev = request.Path == "/b" ? store.Current.Stat("/b").Revision.Value : DoozerRevision.Missing },
            DoozerVerb.Snapshot => new Response { Rev = 9, Value = ByteString.CopyFrom(chunks[request.Offset]) },
            DoozerVerb.Status => new Response { Value = new StatusReport { Joined = true }.ToByteString() },
            _ => new Response { Value = new TransactionAnswer { Succeeded = Note(TransactionCall.Parser.ParseFrom(request.Value)) }.ToByteString() },
        }))
        {
            IsOld = false,
        };

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "delall", "/?");

        Assert.Equal((0, "deleted 1 file; 2 were gone just before, perhaps by an attempt whose answer was lost\n"), (result.ExitCode, result.Output));
        Assert.Equal(["/a /b /c", "/b"], deleted);

        bool Note(TransactionCall call)
        {
            deleted.Add(string.Join(' ', call.Then.Select(write => write.Path)));
            return call.Then.Count == 1;
        }
    }

    /// <summary>The protocol and scripts still see a nonexistent path; only the message gains a hint.</summary>
    [Theory]
    [InlineData(3, "No such file: a/b; a path begins with a slash: /a/b\n", "get", "a/b")]
    [InlineData(2, "No such file or directory: a/b; a path begins with a slash: /a/b\n", "stat", "a/b")]
    [InlineData(2, "No such file or directory: a; a path begins with a slash: /a\n", "find", "a")]
    [InlineData(2, "Error: OTHER: invalid glob pattern: a/**; a path begins with a slash: /a/**\n", "dump", "a/**")]
    [InlineData(2, "Error: OTHER: invalid glob pattern: a/**; a path begins with a slash: /a/**\n", "delall", "a/**")]
    [InlineData(2, "Error: OTHER: invalid glob pattern: a/b; a path begins with a slash: /a/b\n", "watch", "a/b")]
    [InlineData(2, "Error: OTHER: invalid glob pattern: a/b; a path begins with a slash: /a/b\n", "wait", "a/b")]
    [InlineData(2, "Error: OTHER: invalid glob pattern: a/b; a path begins with a slash: /a/b\n", "log", "a/b")]
    [InlineData(2, "Error: BAD_PATH: the node rejects the path \"a/b\"; a path begins with a slash: /a/b\n", "set", "a/b", "-1", "x")]
    [InlineData(2, "Error: BAD_PATH: the node rejects the path \"a/b\"; a path begins with a slash: /a/b\n", "del", "a/b", "-1")]
    public async Task Path_WithoutLeadingSlash_PrintsAHint(int exitCode, string error, params string[] args)
    {
        _host.Store.Set("/a/b", "x");

        CommandResult result = await RunAsync(args);

        Assert.Equal((exitCode, "", error), (result.ExitCode, result.Output, result.Error));
    }

    [Theory]
    [InlineData(3, "/a is a directory; for the files in it write '/a/**'\n", "dump", "/a")]
    [InlineData(3, "/ is a directory; for the files in it write '/**'\n", "dump", "/")]
    [InlineData(2, "Error: /a is a directory; for the files in it write '/a/**'\n", "delall", "/a")]
    [InlineData(2, "Error: /a is a directory; to delete the files in it: doozer -a 'URI' delall '/a/**'\n", "del", "/a", "-1")]
    [InlineData(2, "No such file or directory: /a/**; 'find' takes the path of a directory, and lists all below it\n", "find", "/a/**")]
    public async Task Directory_WhereFilesAreExpected_PrintsAHint(int exitCode, string error, params string[] args)
    {
        _host.Store.Set("/a/b", "x");

        CommandResult result = await RunAsync(args);

        Assert.Equal((exitCode, "", error), (result.ExitCode, result.Output, result.Error.Replace($"doozer:?ca={_host.Address}", "URI", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Wait_ForADirectory_PrintsAHintAndWaits()
    {
        await using var peer = ScriptedPeer.Answering(request => request.Verb == DoozerVerb.Stat
            ? new Response { Rev = DoozerRevision.Directory }
            : new Response { Path = "/a", Rev = 9, Flags = DoozerFlag.Set });

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "wait", "/a");

        Assert.Equal((0, "/a 9 set 0\n\n", "/a is a directory; for the files in it write '/a/**'\n"), (result.ExitCode, result.Output, result.Error));
    }

    private Task<WriteReply> WriteAsync(DoozerWrite write) =>
        _host.Store.WriteAsync(new WriteRequest(_host.Store.NewRequestId(), new DoozerTransaction([], [write], []), null), default);

    private Task<CommandResult> RunAsync(params string[] args) => CommandRun.OfAsync(["-a", $"doozer:?ca={_host.Address}", .. args]);
}
