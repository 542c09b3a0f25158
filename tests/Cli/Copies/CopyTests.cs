using System.Runtime.Versioning;
using System.Text;
using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Backups;
using Orleans.Doozer.Protocol;
using DoozerVerb = Orleans.Doozer.Protocol.Wire.DoozerVerb;
using ServerError = Orleans.Doozer.Protocol.Wire.ServerError;

namespace Doozer.Cli.Tests;

/// <summary>Tests backup, dump and load against a real gateway. Its store starts with six revisions, all under /ctl.</summary>
public sealed class CopyTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("doozer-copy-").FullName;
    private GatewayHost _host = null!;

    public async Task InitializeAsync() => _host = await StartAsync("default", "c1");

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Backup_OfAStore_IsCompleteAndIdenticalOnStandardOutput()
    {
        _host.Store.Set("/large", new string('x', 300_000));
        _host.Store.Set("/small", "s");
        string file = Path.Combine(_directory, "backup");
        await BackUpAsync("default", file);

        CommandResult saved = await RunAsync("", "backup", file);
        CommandResult printed = await RunAsync("", "backup", "-");

        Assert.Equal((0, "revision 8: 8 files, 294 KiB\n", ""), (saved.ExitCode, saved.Output, saved.Error));
        Assert.Equal((0, saved.Output), (printed.ExitCode, printed.Error));
        Assert.Equal(printed.OutputBytes, await File.ReadAllBytesAsync(file));
        Assert.Equal([file], Directory.GetFiles(_directory));
        StoreView copy = SnapshotCodec.Decode(printed.OutputBytes.Chunk(Backup.ChunkBytes)).View;
        Assert.Equal((8, 300_000), (copy.Revision.Value, copy.Get("/large").Value.Length));
    }

    [UnixFact("mkfifo")]
    public async Task Backup_IntoAPipe_StreamsAndKeepsThePipe()
    {
        string pipe = Path.Combine(_directory, "upload");
        await Programs.RunAsync("mkfifo", [pipe]);
        Task<ProgramResult> reader = Programs.RunAsync("wc", ["-c", pipe]);

        CommandResult result = await RunAsync("", "backup", pipe);

        Assert.Equal((0, ""), (result.ExitCode, result.Output));
        Assert.Equal($"{(await RunAsync("", "backup", "-")).OutputBytes.Length} {pipe}", (await reader).Output.Trim());
        Assert.Equal(0, (await Programs.RunAsync("test", ["-p", pipe])).ExitCode);
    }

    [UnixFact("ln")]
    public async Task Backup_ThroughALink_ReplacesItsTargetAndKeepsTheLink()
    {
        var link = (FileInfo)File.CreateSymbolicLink(Path.Combine(_directory, "latest"), "target");

        Assert.Equal(0, (await RunAsync("", "backup", link.FullName)).ExitCode);

        Assert.Equal("target", new FileInfo(link.FullName).LinkTarget);
        Assert.Equal(
            (await RunAsync("", "backup", "-")).OutputBytes, await File.ReadAllBytesAsync(Path.Combine(_directory, "target")));
    }

    [UnixFact("file modes")]
    [UnsupportedOSPlatform("windows")]
    public async Task Backup_NamedOrRotated_IsOwnerOnly()
    {
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

        await RunAsync("", "backup", Path.Combine(_directory, "named"));
        await RunAsync("", "backup", "--keep", "2", _directory);

        Assert.Equal([Owner, Owner], Directory.GetFiles(_directory).Select(file => File.GetUnixFileMode(file)));
    }

    [Fact]
    public async Task Backup_WithKeep_DeletesOnlyTheOldestOfItsOwnFiles()
    {
        string[] kept = ["doozer-99990102-000000.backup", "doozer-notes.backup"];
        foreach (string name in kept.Append("doozer-99990101-000000.backup"))
        {
            await RunAsync("", "backup", Path.Combine(_directory, name));
        }

        CommandResult result = await RunAsync("", "backup", "--keep", "2", _directory);

        string[] files = [.. Directory.GetFiles(_directory).Order(StringComparer.Ordinal)];
        Assert.EndsWith($"saved {files[0]}\n", result.Output, StringComparison.Ordinal);
        Assert.Equal(kept, files[1..].Select(Path.GetFileName));
    }

    [Fact]
    public async Task Backup_TwoStoresInOneDirectoryAndSecond_EachRotatesOnlyItsOwn()
    {
        // Earlier versions gave the backups of every store such a name.
        string unnamed = Path.Combine(_directory, "doozer-19990101-000000.backup");
        string damaged = Path.Combine(_directory, "doozer-19990102-000000.backup");
        string renamed = Path.Combine(_directory, "doozer-19990103-000000-before-upgrade.backup");
        await BackUpAsync("prices", unnamed);
        await File.WriteAllTextAsync(damaged, "PK\u0003\u0004");
        await BackUpAsync("default", renamed);

        await RotateAsync("default");
        Assert.True(File.Exists(unnamed));
        await RotateAsync("prices");

        Assert.Equal([damaged, renamed], Directory.GetFiles(_directory, "doozer-1999*").Order(StringComparer.Ordinal));
        Assert.Equal(2, Directory.GetFiles(_directory, "doozer-*-prices.backup").Length);
        Assert.Equal(6, Directory.GetFiles(_directory).Length);

        async Task RotateAsync(string store)
        {
            for (int count = 0; count < 3; count++)
            {
                Assert.Equal(0, (await BackUpAsync(store, "--keep", "2", _directory)).ExitCode);
            }
        }
    }

    [Theory]
    [InlineData("default", "c2", "cluster c2")]
    [InlineData("default", "", "does not record its cluster")]
    [InlineData("prices", "c1", "(prices)")]
    [InlineData(null, null, "not a readable backup")]
    public async Task Backup_NamedFileMayHaveOtherData_IsReplacedOnlyWithForce(string? store, string? cluster, string cause)
    {
        string file = Path.Combine(_directory, "backup");
        byte[] before = store is null ? [.. "notes"u8] : (await BackUpClusterAsync(store, cluster!, "-")).OutputBytes;
        await File.WriteAllBytesAsync(file, before);

        CommandResult refused = await RunAsync("", "backup", file);

        Assert.Equal((2, ""), (refused.ExitCode, refused.Output));
        Assert.Contains(cause, refused.Error, StringComparison.Ordinal);
        Assert.Equal(before, await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(_directory))));
        Assert.Equal(0, (await RunAsync("", "backup", "--force", file)).ExitCode);
        Assert.Equal(0, (await RunAsync("", "backup", "--all", file)).ExitCode);
    }

    [Theory]
    [InlineData("c1", "c2", true)]
    [InlineData("", "c2", true)]
    [InlineData("", "", true)]
    [InlineData("c1", "c1", false)]
    public async Task BackupWithKeep_OlderBackup_IsDeletedOnlyIfItRecordsTheSameCluster(string old, string current, bool isKept)
    {
        string[] files =
            [.. Enumerable.Range(1, 2).Select(day => Path.Combine(_directory, $"doozer-1999010{day}-000000.backup"))];
        await BackUpClusterAsync("default", old, files[0]);
        await BackUpClusterAsync("default", old, "--all", files[1]);

        CommandResult result = await BackUpClusterAsync("default", current, "--keep", "1", _directory);

        Assert.Equal((0, isKept), (result.ExitCode, result.Error.Contains("not rotated", StringComparison.Ordinal)));
        Assert.Equal([isKept, isKept], files.Select(File.Exists));
    }

    [Fact]
    public async Task RecordedCluster_MovesContentAcrossAChunkBoundary_KeepsTheBackupRestorable()
    {
        // The sizes cover a snapshot that ends just before, at and just after the end of a chunk, with and without the ID.
        int empty = Backup.Encode(Holding(0), Glob.Everything).Single().Length;
        for (int size = Backup.ChunkBytes - empty - 32; size < Backup.ChunkBytes - empty + 8; size++)
        {
            IEnumerable<ReadOnlyMemory<byte>> chunks =
                Backup.Encode(Holding(size), Glob.Everything).Select(chunk => new ReadOnlyMemory<byte>(chunk));
            using var file = new MemoryStream();
            await foreach (var chunk in BackupOrigin.RecordAsync(chunks.ToAsyncEnumerable(), () => Task.FromResult("c1")))
            {
                file.Write(chunk.Span);
            }

            file.Position = 0;
            Assert.Equal("c1", BackupOrigin.Read(file));
            Assert.Equal(size, SnapshotCodec.Decode(file.ToArray().Chunk(Backup.ChunkBytes)).View.Get("/a").Value.Length);
        }

        static StoreView Holding(int bytes)
        {
            var store = new SingleNodeStore();
            store.Set("/a", new string('x', bytes));
            return store.Current;
        }
    }

    [Fact]
    public async Task Backup_PartCorruptedInTransit_KeepsThePreviousFile()
    {
        byte[][] chunks = [.. Backup.Encode(Filled(3).Current, Glob.Everything)];
        chunks[2][100] ^= 1;
        await using var peer = Answering(chunks, () => { });
        string file = Path.Combine(_directory, "backup");
        await File.WriteAllTextAsync(file, "an older one");

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "backup", file);

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
        Assert.StartsWith("Error: chunk 2 of the snapshot is damaged", result.Error, StringComparison.Ordinal);
        Assert.Equal(("an older one", 1), (await File.ReadAllTextAsync(file), Directory.GetFiles(_directory).Length));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Backup_NodeFails_ResumesOnAnotherNodeWithTheSameState(bool hasState)
    {
        byte[][] chunks = [.. Backup.Encode(Filled(3).Current, Glob.Everything)];
        await using var first = new ScriptedPeer(async connection =>
        {
            await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Status), new Response());
            for (int number = 0; number < 2; number++)
            {
                Request request = await connection.ReceiveAsync();
                await connection.AnswerAsync(request, new Response { Rev = 9, Value = ByteString.CopyFrom(chunks[request.Offset]) });
            }
        })
        {
            IsOld = false,
        };
        await using var second = new ScriptedPeer(connection => connection.AnswerAllAsync(request => hasState && request is { Rev: 9, Offset: 2 }
            ? new Response { Rev = 9, Value = ByteString.CopyFrom(chunks[2]) }
            : new Response { ErrCode = (int)DoozerErrorCode.TooLate }))
        {
            IsOld = false,
        };
        string file = Path.Combine(_directory, "backup");

        CommandResult result = await CommandRun.OfAsync("-a", $"{first.Uri}&ca={second.Address}", "-r", "9", "backup", file);

        const string Error = "Error: no node still has the state at revision 9, because the connection broke, or the command was "
            + "suspended for ten minutes; run it again\n";
        Assert.Equal(hasState ? (0, "") : (2, Error), (result.ExitCode, result.Error));
        Assert.Equal(hasState ? [.. chunks.SelectMany(chunk => chunk)] : null, File.Exists(file) ? await File.ReadAllBytesAsync(file) : null);
    }

    [Fact]
    public async Task Backup_Slow_ReportsProgress()
    {
        byte[][] chunks = [.. Backup.Encode(Filled(40).Current, Glob.Everything)];
        var run = new CommandRun();
        await using var peer = Answering(chunks, () => run.Time.Advance(TimeSpan.FromSeconds(0.1)));

        CommandResult result = await run.RunAsync(["-a", peer.Uri, "backup", Path.Combine(_directory, "backup")], []);

        Assert.Equal((0, "2 of about 3 MiB\n"), (result.ExitCode, result.Error));
    }

    [Theory]
    [InlineData("/no/such/directory/backup")]
    [InlineData("/")]
    public async Task Backup_CannotBeWritten_ReportsTheReason(string file)
    {
        CommandResult result = await RunAsync("", "backup", file);

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
        Assert.StartsWith($"Error: cannot write {file}: ", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dump_LoadedElsewhere_KeepsEveryByteAndOmitsClusterFiles()
    {
        byte[] bytes = [.. Enumerable.Range(0, 256).Select(value => (byte)value), .. "ends with ä, 🙂 and \u202e "u8];
        var lease = new LeaseId(7);
        await WriteAsync(new(WriteKind.Set, lease.Path, "1000 me"u8.ToArray()));
        await WriteAsync(new(WriteKind.Set, "/app/lock", "held"u8.ToArray(), lease));
        await WriteAsync(new(WriteKind.Set, "/app/bytes", bytes));
        _host.Store.Set("/app/empty", "");
        _host.Store.Set("/app/text", " C:\\temp\r\n#ü 1");
        _host.Store.Set("/other", "x");

        CommandResult dumped = await RunAsync("", "dump", "/**");

        Assert.Equal((0, ""), (dumped.ExitCode, dumped.Error));
        string[] lines = dumped.Output.TrimEnd('\n').Split('\n');
        Assert.StartsWith(@"/app/bytes \x00\x01\x02\x03\x04\x05\x06\x07\x08\t\n\x0b\x0c\r\x0e", lines[0], StringComparison.Ordinal);
        Assert.EndsWith(@" !""#$%&'()*+,-./0123456789:;<=>?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[\\]^_`abcdefghijklmnopqrstuvwxyz{|}~\x7f"
            + string.Concat(Enumerable.Range(128, 128).Select(value => $"\\x{value:x2}")) + @"ends with ä, 🙂 and \xe2\x80\xae\x20", lines[0], StringComparison.Ordinal);
        Assert.Equal(["/app/empty", @"/app/text  C:\\temp\r\n#ü 1", "/other x"], lines[1..]);

        await using GatewayHost other = await GatewayHost.StartAsync();
        CommandResult loaded = await RunOnAsync(other, dumped.Output.Replace("\n", "\r\n\n# a comment\n", StringComparison.Ordinal), "load");
        Assert.Equal((0, "wrote 4 files\n", ""), (loaded.ExitCode, loaded.Output, loaded.Error));
        Assert.Equal(bytes, other.Store.Current.Get("/app/bytes").Value.ToArray());
        Assert.Equal(dumped.Output, (await RunOnAsync(other, "", "dump", "/**")).Output);
    }

    [Fact]
    public async Task Dump_NoFileLeft_ReportsIt()
    {
        CommandResult result = await RunAsync("", "dump", "/ctl/**");

        Assert.Equal((3, "", "No file to dump matches /ctl/**\n"), (result.ExitCode, result.Output, result.Error));
    }

    [Fact]
    public async Task Dump_NodeWithoutSnapshotSupport_RequestsEachFile()
    {
        await using ScriptedPeer peer = ScriptedPeer.Answering(request => request.Verb switch
        {
            DoozerVerb.Revision => new Response { Rev = 9 },
            DoozerVerb.Walk when request.Offset < 2 => new Response { Path = $"/{request.Offset}", Value = ByteString.CopyFromUtf8("x"), Rev = 5 },
            DoozerVerb.Walk => new Response { ErrCode = ServerError.Range },
            _ => new Response { ErrCode = ServerError.UnknownVerb },
        });

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "dump", "/**");

        Assert.Equal((0, "/0 x\n/1 x\n", ""), (result.ExitCode, result.Output, result.Error));
    }

    [Fact]
    public async Task Load_FileExists_WritesNothingWithoutOverwrite()
    {
        _host.Store.Set("/a", "same");
        _host.Store.Set("/b", "mine");
        const string Text = "/a same\n/b yours\n/c new\n";

        CommandResult refused = await RunAsync(Text, "load");
        Assert.Equal(
            (1, "", "Error: 1 of 3 files exist with a different value, the first is /b; nothing was written; --overwrite replaces them\n"),
            (refused.ExitCode, refused.Output, refused.Error));
        Assert.Equal(8, _host.Store.Current.Revision.Value);

        CommandResult replaced = await RunAsync(Text, "load", "--overwrite");
        Assert.Equal((0, "wrote 2 files; 1 had the same content already\n"), (replaced.ExitCode, replaced.Output));
        Assert.Equal("yours", Encoding.UTF8.GetString(_host.Store.Current.Get("/b").Value.Span));
        Assert.Equal("wrote 0 files; 3 had the same content already\n", (await RunAsync(Text, "load")).Output);
    }

    /// <summary>The input exceeds one transaction in both file count and bytes, and the last transaction is rejected.</summary>
    [Fact]
    public async Task Load_RejectedMidway_ReportsHowMuchWasWritten()
    {
        string half = new('x', 600_000);
        string text = string.Concat(Enumerable.Range(0, 100).Select(number => $"/d/{number} {number}\n"))
            + $"/e/1 {half}\n/e/2 {half}\n/f/x y\n";
        _host.Store.OnWrite = _ =>
        {
            // Another client creates a file in the place of the last directory, after the input was checked.
            _host.Store.OnWrite = null;
            _host.Store.Set("/f", "");
            return Task.FromResult<WriteReply?>(null);
        };

        CommandResult result = await RunAsync(text, "load");

        Assert.Equal(2, result.ExitCode);
        Assert.EndsWith("; 101 of 103 files were already written\n", result.Error, StringComparison.Ordinal);
        Assert.Equal((600_000, 0), (_host.Store.Current.Stat("/e/1").Length, _host.Store.Current.Stat("/e/2").Length));
    }

    [Theory]
    [InlineData("/a 1\nb 2", "line 2: expected a path at the start of the line")]
    [InlineData("\n/a x\\y", @"line 2: a backslash in a value must be written as \\")]
    [InlineData("/a x\\", "line 1: a backslash")]
    [InlineData("/a \\x4", "line 1: a backslash")]
    [InlineData("/a 1\n/a 2", "line 2: /a appears twice")]
    [InlineData("/a 1\n/b half of i", "line 2: the final newline is missing, so the input may be truncated")]
    [InlineData("/a 1\n/ha", "line 2: the final newline is missing")]
    [InlineData("# colours\n/a bl", "line 2: the final newline is missing")]
    [InlineData("/a\t1\n", "line 1: the path and the value must be separated by one space")]
    [InlineData("\"/a\",1\n", "line 1: expected a path at the start of the line")]
    [InlineData("/ctl/cal/0 X", "line 1: files below /ctl are reserved for the cluster")]
    public async Task Load_InvalidInput_IsReportedAndNothingIsWritten(string text, string expected)
    {
        CommandResult result = await RunAsync(text, "load");

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
        Assert.StartsWith($"Error: {expected}", result.Error, StringComparison.Ordinal);
        Assert.Equal(6, _host.Store.Current.Revision.Value);
    }

    [Theory]
    [InlineData("/config/Größe", "U+00F6")]
    [InlineData("/config//a", "empty name")]
    [InlineData("/", "is a directory")]
    [InlineData("/ctl", "reserved")]
    [InlineData("/config/7/a", "a file on line 8")]
    [InlineData("/stored/file/a/b", "a file in the cluster")]
    [InlineData("/stored", "is a directory")]
    [InlineData("/LONG", "at most 1024")]
    public async Task Load_BadPathAfterTheFirstTransaction_NamesItsLineAndWritesNothing(string path, string expected)
    {
        _host.Store.Set("/stored/file", "");
        string good = string.Concat(Enumerable.Range(0, 200).Select(number => $"/config/{number} {number}\n"));
        string bad = path.Replace("LONG", new string('x', DoozerPath.DefaultMaxLength), StringComparison.Ordinal);

        CommandResult result = await RunAsync($"{good}{bad} 1\n", "load", "--overwrite");

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith("Error: line 201: ", result.Error, StringComparison.Ordinal);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
        Assert.Equal(7, _host.Store.Current.Revision.Value);
    }

    /// <summary>Covers the formats in which Notepad, PowerShell and spreadsheets save text.</summary>
    [Theory]
    [InlineData("utf-8", true, "\r\n")]
    [InlineData("utf-16", true, "\r\n")]
    [InlineData("utf-16BE", true, "\n")]
    public async Task Load_SavedByOtherPrograms_GivesTheSameResult(string encoding, bool hasMark, string lineEnd)
    {
        Encoding format = Encoding.GetEncoding(encoding);
        string text = "# colours\n   \n  /a blue ü\n/b\n".Replace("\n", lineEnd, StringComparison.Ordinal);

        CommandResult result = await new CommandRun().RunAsync(
            ["-a", $"doozer:?ca={_host.Address}", "load"], [.. hasMark ? format.GetPreamble() : [], .. format.GetBytes(text)]);

        Assert.Equal((0, "wrote 2 files\n", ""), (result.ExitCode, result.Output, result.Error));
        Assert.Equal(("blue ü", ""), (_host.Store.Current.GetEntry("/a")?.Text, _host.Store.Current.GetEntry("/b")?.Text));
    }

    [Theory]
    [InlineData("/dir C:\\temp\\new\r\n", 0, "doozer: /dir looks like a Windows path")]
    [InlineData("# a \n/empty \n/a blue \r\n", 0, "doozer: line 3 ends in a space")]
    [InlineData("DZS1\0\0\0\0", 2, "Error: the input is a backup file, not text")]
    public async Task Load_WrongFileFormat_ReportsTheDetectedFormat(string input, int exitCode, string error)
    {
        CommandResult result = await new CommandRun().RunAsync(["-a", $"doozer:?ca={_host.Address}", "load"], Encoding.UTF8.GetBytes(input));

        Assert.Equal(exitCode, result.ExitCode);
        Assert.StartsWith(error, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("load", "utf-16", "/a 1\n/b 2\n", "line 1: the text is not valid UTF-8")]
    [InlineData("load", "utf-8", "/a 1\r/b 2\r", "line 1: the lines end with CR")]
    [InlineData("txn", "utf-16BE", "set /a 1\n", "line 1: the text is not valid UTF-8")]
    [InlineData("txn", "utf-8", "set /a 1\rset /b 2\r", "line 1: the lines end with CR")]
    [InlineData("txn", "latin1", "set /a 1\nset /b blü\n", "line 2: the text is not valid UTF-8")]
    [InlineData("txn", "latin1", "ï»¿set /a 1\nset /b blü", "line 2: the text is not valid UTF-8")]
    public async Task Input_EncodingOrLineEndsWouldNeedAGuess_IsRefused(string verb, string encoding, string text, string error)
    {
        CommandResult result = await new CommandRun().RunAsync(
            ["-a", $"doozer:?ca={_host.Address}", verb], Encoding.GetEncoding(encoding).GetBytes(text));

        Assert.Equal((2, null), (result.ExitCode, _host.Store.Current.GetEntry("/a")));
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("load", "/a x\u001a\ufffd\n")]
    [InlineData("txn", "set /a x\u001a\ufffd\n")]
    public async Task Input_HasSubstituteCharacters_StoresThem(string verb, string text)
    {
        CommandResult result = await new CommandRun().RunAsync(["-a", $"doozer:?ca={_host.Address}", verb], Encoding.UTF8.GetBytes(text));

        Assert.Equal((0, "x\u001a\ufffd"), (result.ExitCode, _host.Store.Current.GetEntry("/a")?.Text));
    }

    [Fact]
    public async Task Load_InAnotherCodePage_IsRefusedWithTheLine()
    {
        CommandResult result = await new CommandRun().RunAsync(["-a", $"doozer:?ca={_host.Address}", "load"], [.. "/a 1\n/b bl"u8, 0xfc, .. "\n"u8]);

        Assert.StartsWith("Error: line 2: the text is not valid UTF-8", result.Error, StringComparison.Ordinal);
        Assert.Equal(6, _host.Store.Current.Revision.Value);
    }

    [Theory]
    [InlineData("load")]
    [InlineData("txn")]
    [InlineData("set /large -1")]
    public async Task Write_ValueExceedsTheSizeLimit_ReportsTheLimitAndWritesNothing(string line)
    {
        string value = new('x', 1_200_000);
        string text = line switch { "load" => $"/small 1\n/large {value}\n", "txn" => $"set /small 1\nset /large {value}\n", _ => value };

        CommandResult result = await RunAsync(text, line.Split(' '));

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
        Assert.Contains("at most 1048576 bytes", result.Error, StringComparison.Ordinal);
        Assert.Equal(6, _host.Store.Current.Revision.Value);
    }

    private static ScriptedPeer Answering(byte[][] chunks, Action before) => new(connection => connection.AnswerAllAsync(request =>
    {
        before();
        return request.Verb == DoozerVerb.Status
            ? new Response()
            : new Response { Rev = 9, Value = ByteString.CopyFrom(chunks[request.Offset]) };
    }))
    {
        IsOld = false,
    };

    private static SingleNodeStore Filled(int files)
    {
        var store = new SingleNodeStore();
        for (int number = 0; number < files; number++)
        {
            store.Set($"/{number}", new string('x', 100_000));
        }

        return store;
    }

    private Task<WriteReply> WriteAsync(DoozerWrite write) =>
        _host.Store.WriteAsync(new WriteRequest(_host.Store.NewRequestId(), new DoozerTransaction([], [write], []), null), default);

    private Task<CommandResult> RunAsync(string input, params string[] args) => RunOnAsync(_host, input, args);

    private static Task<CommandResult> RunOnAsync(GatewayHost host, string input, params string[] args) =>
        CommandRun.WithInputAsync(input, ["-a", $"doozer:?ca={host.Address}", .. args]);

    private static Task<CommandResult> BackUpAsync(string name, params string[] args) => BackUpClusterAsync(name, "c1", args);

    private static async Task<CommandResult> BackUpClusterAsync(string name, string cluster, params string[] args)
    {
        await using GatewayHost host = await StartAsync(name, cluster);
        return await RunOnAsync(host, "", ["backup", .. args]);
    }

    // A backup reads the list of nodes at the revision that the node reports.
    private static Task<GatewayHost> StartAsync(string name, string cluster)
    {
        var store = new SingleNodeStore { Store = name };
        store.Status = store.Status with { Store = name, ClusterId = cluster, Revision = store.Current.Revision };
        return GatewayHost.StartAsync(options => options.Store = name, store);
    }
}
