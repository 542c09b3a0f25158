using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Backups;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Tests.Journal;

namespace Doozer.Silo.Tests;

/// <summary>
/// Tests <c>doozerd restore</c> and <c>doozerd recover</c> on the directory of an embedded silo with two stores.
/// </summary>
public sealed class OfflineCommandTests : IDisposable
{
    private static readonly string[] Stores = ["default", "prices"];
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-offline-").FullName;
    private readonly int[] _ports = TestPorts.Take(2);

    private string Data => Path.Combine(_root, "data");

    private string BackupFile => Path.Combine(_root, "backup");

    private string[] SiloOptions =>
        ["--silo", $"127.0.0.1:{_ports[0]}", "--silos", $"127.0.0.1:{_ports[0]},127.0.0.1:{_ports[1]}"];

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Restore_BackupOfTwoStores_RestoresBothAndListsThemInTheRegister()
    {
        await WriteBackupAsync();

        var message = await RunAsync(["restore", BackupFile, .. SiloOptions]);

        Assert.Contains("store prices: restored 1 files", message, StringComparison.Ordinal);
        var data = AssertHasBothStores();
        Assert.Equal(["doozer:default", "doozer:prices"], data.Register!.Accepted!.Rows.Values.Select(row => row.SiloName));
        Assert.Null(PeerRules.Validate(new ReadReply(data.Register.Accepted)));
        Assert.Contains("needs an empty", await RefusalAsync(["restore", BackupFile, .. SiloOptions]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_ArchiveIsTruncatedOrDamaged_RestoresNothing()
    {
        var bytes = await WriteBackupAsync();
        var damaged = bytes.ToArray();
        damaged[bytes.AsSpan().IndexOf("in prices"u8)] ^= 1;
        var truncations = Enumerable.Range(0, bytes.Length / 16).Select(length => bytes[..(length * 16)]);

        foreach (var content in truncations.Append(damaged))
        {
            await File.WriteAllBytesAsync(BackupFile, content);
            var refusal = await RefusalAsync(["restore", BackupFile, .. SiloOptions]);

            Assert.Contains("is not a complete backup", refusal, StringComparison.Ordinal);
            Assert.False(Directory.Exists(Data));
        }
    }

    [Fact]
    public async Task Restore_NoNodeCanBeProbed_RequiresAConfirmation()
    {
        await WriteBackupAsync();
        string[] external = ["restore", BackupFile, "--external-membership"];

        Assert.Contains("--all-stopped", await RefusalAsync(external), StringComparison.Ordinal);
        Assert.Contains("--all-stopped", await RefusalAsync(["restore", BackupFile], "no"), StringComparison.Ordinal);
        Assert.False(Directory.Exists(Data));
        Assert.Contains("start this silo alone", await RunAsync(external, "yes"), StringComparison.Ordinal);
        Assert.Null(AssertHasBothStores().Register);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Doozerd_DataHasAnotherStore_KeepsItAndWarns(bool restores)
    {
        await WriteBackupAsync();
        var register = Set($"/ctl/node/OTHER/{NodeFileNames.Register}", $"127.0.0.1:{_ports[1]}");
        string[] command = restores
            ? ["restore", BackupFile, "--all-stopped"]
            : ["recover", "--yes", $"{await MakeSurvivorAsync(null, register)}"];

        Assert.Contains("The other stores (prices) are kept", await RunAsync(command), StringComparison.Ordinal);
        AssertHasBothStores();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Recover_EmbeddedSilo_KeepsBothStoresAndSucceedsTheOldRegister(bool hasOwnDirectory)
    {
        var directory = hasOwnDirectory ? Path.Combine(_root, "register") : null;
        await MakeSurvivorAsync(directory);
        string[] command = ["recover", .. SiloOptions, .. directory is null ? [] : new[] { "--membership-data", directory }];

        await RunAsync(command, "yes");

        var data = AssertHasBothStores();
        var register = directory is null ? data.Register! : SuccessorRegister.ReadSeparate(directory)!;
        Assert.True(ClusterIncarnation.Succeeds(register.ClusterId, "register"));
        Assert.Equal("shop", register.ClusterName);
        Assert.Contains("nothing is lost", await RefusalAsync(command, "yes"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Recover_OptionsDoNotFitTheDirectory_NamesTheMissingOption(bool publishesRegister)
    {
        Command[] published =
        [
            Set($"/ctl/node/OTHER/{NodeFileNames.Embedded}", ""),
            Set($"/ctl/node/OTHER/{NodeFileNames.Register}", $"127.0.0.1:{_ports[1]}"),
        ];
        await MakeSurvivorAsync(Path.Combine(_root, "register"), publishesRegister ? published : []);

        Assert.Contains("Add --silo and --silos", await RefusalAsync(["recover"], "yes"), StringComparison.Ordinal);
        Assert.Contains("--membership-data", await RefusalAsync(["recover", .. SiloOptions], "yes"), StringComparison.Ordinal);
        Assert.Contains(
            "both --silo and --silos", await RefusalAsync(["recover", .. SiloOptions[..2]]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_AnotherSiloIsRunning_IsRefused()
    {
        await MakeSurvivorAsync();
        await using var other = new RegisterNode(
            new() { Self = NodeId.Parse("NEW"), ClusterId = "register", ListenEndpoint = new(System.Net.IPAddress.Loopback, _ports[1]) });
        await other.StartAsync();

        Assert.Contains("stop all silos first", await RefusalAsync(["recover", .. SiloOptions], "yes"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_SiloRunsAtItsOwnAddress_IsRefused()
    {
        await WriteBackupAsync();
        using var silo = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, _ports[0]);
        silo.Start();

        var refusal = await RefusalAsync(["restore", BackupFile, "--all-stopped", .. SiloOptions]);

        Assert.Contains("a silo is still running", refusal, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Data));
    }

    [Theory]
    [InlineData("old", false, 1)]
    [InlineData("old", true, 0)]
    [InlineData("foreign", false, 0)]
    public async Task Recover_SurvivorHasADamagedCopy_NamesAnOmittedOneOfItsCluster(string cluster, bool isGiven, int named)
    {
        await MakeSurvivorAsync();
        var other = await MakeCopyAsync(cluster);
        DamagedCopy.Move(other);
        var copy = DamagedCopy.PathIn(other);
        var parsed = SiloCommandLine.Create().Parse(["recover", "--survivor", other, "--survivor", isGiven ? copy : other]);
        using var own = DataDirectory.OpenForReading(Data);

        var warnings = Survivors.DescribeOmittedCopies(own, SiloCommandLine.Read(parsed, TestSettings.Of()));

        Assert.Equal(named, warnings.Count(warning => warning.EndsWith($"--survivor '{copy}'", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Recover_OneStoreHasNoReadableSnapshot_KeepsTheOtherOnlyOnRequest()
    {
        await MakeSurvivorAsync();
        JournalTesting.Sql(Data, "UPDATE snapshot SET checksum = 0 WHERE store = 'prices'");

        var refusal = await Assert.ThrowsAsync<JournalException>(() => RunAsync(["recover", .. SiloOptions], "yes"));
        var message = await RunAsync(["recover", "--intact-prefix", .. SiloOptions], "yes");

        Assert.Contains("the snapshot of store 'prices'", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("has the 1 files", message, StringComparison.Ordinal);
        Assert.Contains("which start empty: prices", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DeleteDamagedCopy_NodeHasNoCopyOrHasNotJoinedAgain_DeletesNothing()
    {
        await MakeSurvivorAsync();
        Assert.Throws<SettingsException>(() => DamagedCopyRemoval.Run(Data));
        DamagedCopy.Move(Data);
        DataDirectory.Open(Data).Dispose();

        Assert.Throws<SettingsException>(() => DamagedCopyRemoval.Run(Data));

        Assert.True(JournalFile.Exists(DamagedCopy.PathIn(Data)));
    }

    [Fact]
    public async Task Recover_OnlyTheDamagedCopyHasData_GivesAdviceThatWorks()
    {
        await MakeSurvivorAsync();
        DamagedCopy.Move(Data);
        DataDirectory.Open(Data).Dispose();
        string[] command = ["recover", "--intact-prefix", .. SiloOptions];

        Assert.Contains("into the data directory's place", await RefusalAsync(command, "yes"), StringComparison.Ordinal);
        Directory.Move(Data, Data + "-empty");
        Directory.Move(DamagedCopy.PathIn(Data + "-empty"), Data);
        await RunAsync(command, "yes");

        AssertHasBothStores();
    }

    [Fact]
    public async Task Recover_SeparateRegister_KeepsItsFileModeInTheCopy()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        var register = Path.Combine(_root, "register");
        await MakeSurvivorAsync(register);
        File.SetUnixFileMode(Path.Combine(register, "register.db"), Mode);

        await RunAsync(["recover", .. SiloOptions, "--membership-data", register], "yes");

        Assert.Equal(Mode, File.GetUnixFileMode(Assert.Single(Directory.GetFiles(register, "before-recovery-*"))));
    }

    [Fact]
    public async Task Restore_BackupLacksAListedStore_NamesIt()
    {
        await WriteBackupAsync();

        var message = await RunAsync(["restore", BackupFile, "--all-stopped", "--stores", "default,prices,carts"]);

        Assert.Contains("which start empty: carts.", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recover_AnotherSurvivorHasAVoteAndAStoreMore_KeepsBoth()
    {
        await MakeSurvivorAsync();
        var other = await MakeCopyAsync("old");

        await RunAsync(["recover", .. SiloOptions, "--survivor", other, "--survivor", other + Path.DirectorySeparatorChar], "yes");

        using var data = DataDirectory.Open(Data);
        var journal = new StoppedJournal(data);
        var stores = journal.ListStores().ConvertAll(store => StoppedNodeData.Read([journal], store, acceptsPrefix: false));
        Assert.Equal(["in carts", "in default", "newer"], stores.Select(store => Assert.Single(store.Files).Text));
    }

    [Fact]
    public async Task Recover_SurvivorIsForeignMissingOrThisNode_IsRefused()
    {
        await MakeSurvivorAsync();
        var missing = Path.Combine(_root, "missing");
        var same = Directory.CreateDirectory(Path.Combine(_root, "same")).FullName;
        Array.ForEach(Directory.GetFiles(Data), file => File.Copy(file, Path.Combine(same, Path.GetFileName(file))));

        Assert.Contains("belongs to cluster foreign", await RecoverAsync(await MakeCopyAsync("foreign")), StringComparison.Ordinal);
        Assert.Contains("has no journal", await RecoverAsync(missing), StringComparison.Ordinal);
        Assert.Contains("both belong to node", await RecoverAsync(same), StringComparison.Ordinal);
        Assert.False(Directory.Exists(missing));

        Task<string> RecoverAsync(string survivor) => RefusalAsync(["recover", .. SiloOptions, "--survivor", survivor], "yes");
    }

    [Fact]
    public async Task Dump_DirectoryHasTwoStores_PrintsTheChosenOne()
    {
        await MakeSurvivorAsync();
        using var output = new MemoryStream();

        await StoppedNodeData.PrintAsync(Data, "prices", acceptsPrefix: false, output, default);

        Assert.Equal("/kept in prices\n", Encoding.UTF8.GetString(output.ToArray()));
        var unknown = await Assert.ThrowsAsync<SettingsException>(
            () => StoppedNodeData.PrintAsync(Data, "other", acceptsPrefix: false, output, default));
        Assert.Contains("has the stores default, prices", unknown.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null, "/grain/shop/Default/cart%2Fa%20b/state 1\\n\n/kept in default\n")]
    [InlineData("/k*", "prices", "/kept in prices\n")]
    [InlineData("cart/a b", "prices", "/grain/shop/Default/cart%2Fa%20b/state 1\\n\n")]
    public async Task Dump_Backup_PrintsTheSelectedFilesAndWritesNothing(string? selection, string? store, string expected)
    {
        await WriteBackupAsync(Set("/grain/shop/Default/cart%2Fa%20b/state", "1\n"));
        using var output = new MemoryStream();

        await OfflineDump.PrintBackupAsync(BackupFile, selection, store, output, _ => { }, default);

        Assert.Equal(expected, Encoding.UTF8.GetString(output.ToArray()));
        Assert.Equal([BackupFile], Directory.GetFileSystemEntries(_root));
    }

    [Theory]
    [InlineData("/ctl/**", "default", 0, "no file")]
    [InlineData("kept", "default", 0, "neither a glob")]
    [InlineData("/**", "other", 0, "has the stores default, prices")]
    [InlineData("/**", "default", 30, "not a complete backup")]
    public async Task Dump_BackupLacksTheSelection_FailsWithoutOutput(string selection, string store, int cut, string expected)
    {
        await File.WriteAllBytesAsync(BackupFile, (await WriteBackupAsync())[..^cut]);
        using var output = new MemoryStream();

        var failure = await Assert.ThrowsAsync<SettingsException>(
            () => OfflineDump.PrintBackupAsync(BackupFile, selection, store, output, _ => { }, default));

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, output.Length);
    }

    [Fact]
    public async Task Dump_IdMayMeanAnotherGrainOrStore_Warns()
    {
        await WriteBackupAsync(Set("/grain/shop/Default/cart%2F42/state", ""), Set("/grain/shop/Default/cart%2F2A/state", ""));
        var warnings = new List<string>();

        await OfflineDump.PrintBackupAsync(BackupFile, "cart/42", null, Stream.Null, warnings.Add, default);

        Assert.Contains("also match in prices", warnings[0], StringComparison.Ordinal);
        Assert.Contains("42 is cart/2A", warnings[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-d dump", null)]
    [InlineData("restore dump", null)]
    [InlineData("dump restore --store prices", "restore")]
    public void Dump_WordIsAValue_IsNoCommand(string arguments, string? file)
    {
        var parsed = SiloCommandLine.Create().Parse(arguments);

        Assert.Empty(parsed.Errors);
        Assert.Equal(file, RecoveryCommandLine.FindBackupDump(parsed)?.File);
    }

    private static StateMachine CreateStore(string store, NodeId self, params Command[] files) => StateMachine.CreateGenesis(
        [
            .. ControlFiles.Genesis("local", self, "first", "host", ""), Set("/kept", $"in {store}"),
            Set("/ctl/node/OTHER/addr", "other"), Set("/ctl/cal/1", "OTHER"),
            Set("/ctl/node/THIRD/addr", "third"), Set("/ctl/cal/2", "THIRD"), .. files,
        ],
        new());

    private static Command Set(string path, string text) =>
        new(null, WriteKind.Set, path, Encoding.UTF8.GetBytes(text), Revision.Clobber);

    private async Task<byte[]> WriteBackupAsync(params Command[] files)
    {
        using var output = new MemoryStream();
        await BackupArchive.WriteAsync(
            Stores,
            store => Backup.Encode(CreateStore(store, NodeId.Parse("FIRST"), files).Current, Glob.Everything)
                .Select(chunk => new ReadOnlyMemory<byte>(chunk)).ToAsyncEnumerable(),
            bytes => output.WriteAsync(bytes).AsTask());
        await File.WriteAllBytesAsync(BackupFile, output.ToArray());
        return output.ToArray();
    }

    private async Task<NodeId> MakeSurvivorAsync(string? registerDirectory = null, params Command[] files)
    {
        using var metrics = new DoozerMetrics();
        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = Data });
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, NullLoggerFactory.Instance);
        foreach (var store in Stores)
        {
            var state = CreateStore(store, identity.Self, files).CaptureAt(Slot.Zero);
            await journal.BootstrapFromStateAsync("old", store, state, default);
        }

        await journal.BootstrapAsync(join: true, default);
        using var separate = registerDirectory is null ? null : SqliteRegisterStorage.Open(registerDirectory);
        var votes = RegisterVotes.Bootstrap(new(separate?.Node ?? identity.Self, $"127.0.0.1:{_ports[0]}"), "register", "shop");
        await ((IRegisterStorage?)separate ?? new RecordedVotes(journal)).SaveAsync(votes, default);
        return identity.Self;
    }

    private async Task<string> MakeCopyAsync(string cluster)
    {
        var directory = Path.Combine(_root, "other");
        using var metrics = new DoozerMetrics();
        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = directory });
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, NullLoggerFactory.Instance);
        foreach (var store in (string[])["prices", "carts"])
        {
            await journal.BootstrapFromStateAsync(cluster, store, CreateStore(store, identity.Self).CaptureAt(Slot.Zero), default);
        }

        await journal.BootstrapAsync(join: true, default);
        var ballot = new Ballot(1, identity.Self);
        var vote = new AcceptedEntry(new(1), ballot, BatchCodec.Encode([CommandCodec.Encode(Set("/kept", "newer"))]));
        await journal.Journal.CommitAsync("prices", [new PromiseWrite(ballot), new AcceptWrite(vote)], default);
        return directory;
    }

    private (List<SurvivingStore> Stores, RegisterVotes? Register) AssertHasBothStores()
    {
        using var data = DataDirectory.Open(Data);
        var journal = new StoppedJournal(data);
        var stores = journal.ListStores().ConvertAll(store => StoppedNodeData.Read([journal], store, acceptsPrefix: false));
        Assert.Equal(["in default", "in prices"], stores.Select(store => Assert.Single(store.Files).Text));
        Assert.All(stores, store => Assert.Equal([data.Node], ControlFiles.Voters(store.View)));
        return (stores, RecordedVotes.Load(journal.GetRecord));
    }

    private async Task<string> RefusalAsync(string[] arguments, string? answer = null) =>
        (await Assert.ThrowsAsync<SettingsException>(() => RunAsync(arguments, answer))).Message;

    private async Task<string> RunAsync(string[] arguments, string? answer = null)
    {
        var parsed = SiloCommandLine.Create().Parse([.. arguments, "-d", Data]);
        Assert.Empty(parsed.Errors);
        var settings = SiloCommandLine.Read(parsed, TestSettings.Of()) with { ProbeTimeout = TestTimes.Hang };
        using var input = answer is null ? null : new StringReader(answer);
        return settings.Restore is { } file
            ? await Restoration.RunAsync(file, settings, input, NullLoggerFactory.Instance, default)
            : await Recovery.RunAsync(settings, input, NullLoggerFactory.Instance, default);
    }
}
