using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests what versioned directories keep, and for how long.</summary>
public sealed class VersionTests
{
    private const long Hour = 3_600_000;
    private const string Format = "/ctl/node/A/format";
    private static readonly Command[] Join = [Set(Format, "5"), Set("/ctl/node/A/addr")];
    private readonly StateMachine _machine = NewMachine(history: 3000, wholeStates: 150);
    private long _now = 1_798_804_800_000;

    public VersionTests() => Apply([.. Join, ControlFiles.VersionConfiguration()]);

    [Fact]
    public void Apply_OlderMember_KeepsNothingUntilItIsUpgraded()
    {
        var machine = NewMachine();
        machine.Apply(Set(Format, "4"), Set("/ctl/node/A/addr"), ControlFiles.VersionConfiguration(), Set("/config/a", "1"));
        Assert.Equal(0, machine.Current.VersionBytes);

        machine.Apply(Set(Format, "5"), Set("/config/a", "2"));
        Assert.Equal("1", Assert.Single(new StoreVersions(machine.Current).ChangesIn("/")).Previous!.Text);
    }

    [Theory]
    [InlineData(20_000, 1 << 20)]
    [InlineData(1 << 20, 20_000)]
    public void Apply_FloodOfOneChild_StaysWithinTheLimitAndLeavesOtherChildren(int childBytes, int totalBytes)
    {
        Apply(Set(ControlPaths.VersionedDirectories, $"total={totalBytes}\n/config days=30 bytes={childBytes}"));
        var first = Apply(Set("/config/a/x"), Set("/config/b/x", "old"));
        Apply(Set("/config/b/x", "new"));
        Apply([.. Enumerable.Range(0, 500).Select(i => Set("/config/a/x", $"{i}"))]);

        Assert.InRange(_machine.Current.VersionBytes, 19_000, 21_500);
        Assert.Equal("old", Past("/config/b", first).GetEntry("/config/b/x")!.Text);
        Assert.Contains("/config/a", Assert.Throws<DoozerTooLateException>(() => Past("/config", first)).Message);
    }

    [Fact]
    public void Apply_TimePasses_RemovesAllButTheLastTenUnlessTheClockJumped()
    {
        Apply([.. Enumerable.Range(0, 15).Select(i => Set("/config/a/x", $"{i}")), Set("/config/a/rare")]);
        _now += 1000 * 24 * Hour;
        for (var hour = 0; hour < 30 * 24; hour++, _now += Hour)
        {
            Apply(Nop());
        }

        Assert.Equal(16, Changes().Count);
        Apply(Nop());
        Assert.Equal(["v", "5", "6", "7", "8", "9", "10", "11", "12", "13", "14"], Changes().Select(change => change.Text));
    }

    [Theory]
    [InlineData("/flags/user-N", 6, true)]
    [InlineData("/flags/user-N/on", 6, true)]
    [InlineData("/config/user-N", 6, true)]
    [InlineData("/flags/user-N", 5, false)]
    public void Apply_FloodOfNewNames_LeavesOtherVersionsFromFormat6(string pattern, int format, bool areKept)
    {
        const string List = "total=30000\n/config days=30 bytes=30000\n/flags days=30 bytes=30000";
        Apply(Set(Format, $"{format}"), Set(ControlPaths.VersionedDirectories, List));
        Apply([.. Enumerable.Range(0, 10).Select(i => Set("/config/shop/x", $"{i}"))]);

        Apply([.. Enumerable.Range(0, 200).Select(i => Set(pattern.Replace("N", $"{i}", StringComparison.Ordinal)))]);

        Assert.InRange(_machine.Current.VersionBytes, 29_000, 30_000);
        Assert.Equal(areKept, Changes().Count(change => change.Path == "/config/shop/x") == 10);
    }

    [Theory]
    [InlineData(5, 3)]
    [InlineData(6, 1)]
    public void Apply_FileWasDeletedLongAgo_RemovesItsChangesFromFormat6(int format, int remaining)
    {
        Apply(Set(Format, $"{format}"), Set("/config/a/kept"), Set("/config/a/x"), Delete("/config/a/x"));
        for (var hour = 0; hour < 31 * 24; hour++, _now += Hour)
        {
            Apply(Nop());
        }

        Assert.Equal(remaining, Changes().Count);
    }

    [Fact]
    public void Apply_AfterASnapshotAtAnySlot_EvictsTheSameVersions()
    {
        var random = new Random(1);
        Apply(Set(ControlPaths.VersionedDirectories, "total=16000\n/config days=1 bytes=3000\n/flags days=1 bytes=3000"));
        for (var i = 0; i < 1000; i++, _now += Hour)
        {
            var path = random.GetItems(["/config/", "/flags/"], 1)[0] + random.Next(6) + random.GetItems(["", "/x"], 1)[0];
            var command = random.Next(20) switch
            {
                _ when i == 200 => Set(Format, "6"),
                _ when i == 600 => Set(Format, "8"),
                3 => Set(ControlPaths.PurgedVersions, path),
                0 => Set(ControlPaths.VersionLimit, $"total={random.Next(16_000)} floor=2000"),
                1 or 2 => Delete(ControlPaths.VersionLimit),
                < 10 => Delete(path),
                _ => Set(path),
            };
            var restarted = Reload(_machine, _machine.Applied);

            restarted.Apply(restarted.Applied.Next, BatchCodec.Encode([CommandCodec.Encode(command)], _now));
            Apply(command);

            Assert.Equal(
                VersionCodec.Encode(_machine.Current.Versions.Table, _ => { }),
                VersionCodec.Encode(restarted.Current.Versions.Table, _ => { }));
            Assert.Equal(_machine.CoordinationBytes, restarted.CoordinationBytes);
        }
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(6, true)]
    public void WouldEvict_RewriteOfSomeFiles_PredictsTheLossOfTheRevision(int files, bool expected)
    {
        string[] paths = [.. Enumerable.Range(0, files).Select(i => $"/config/a/{i}")];
        var rewrite = Array.ConvertAll(paths, path => Set(path, new string('x', 2000)));
        var target = Apply([Set(ControlPaths.VersionedDirectories, "total=20000\n/config days=30 bytes=20000"), .. rewrite]);
        Apply(rewrite);

        Assert.Equal(expected, new StoreVersions(_machine.Current).WouldEvict("/config/a", target, paths));
        Apply(rewrite);
        Assert.Equal(expected, Record.Exception(() => Past("/config/a", target)) is DoozerTooLateException);
    }

    [Fact]
    public void Apply_Purge_ErasesOnlyThatPathAndRaisesTheFloor()
    {
        var first = Apply(Set("/config/a/password", "hunter2"), Set("/config/a/port", "1"));
        Apply(Set("/config/a/port", "2"), Delete("/config/a/password"), Set(ControlPaths.PurgedVersions, "/config/a/password"));

        Assert.Equal(-1, _machine.CaptureAt(_machine.Applied).Bytes().AsSpan().IndexOf("hunter2"u8));
        Assert.Throws<DoozerTooLateException>(() => Past("/config/a", first));
        Assert.Throws<DoozerTooLateException>(() => Past("/config/a/password", first));
        Assert.Equal("1", Past("/config/a/port", first).GetEntry("/config/a/port")!.Text);
    }

    [Theory]
    [InlineData("/config/ann", "/config/ann", 8, false)]
    [InlineData("/config/ann/mail", "/config/ann/mail", 8, false)]
    [InlineData("/config/ann/mail", "/config/ann", 8, false)]
    [InlineData("/config/ann/mail", "/config", 8, false)]
    [InlineData("/config/ann/mail", "/", 8, false)]
    [InlineData("/config/ann/mail", "/config/ann/other", 8, true)]
    [InlineData("/config/ann/mail", "/config/ann", 7, true)]
    public void Apply_PurgeOfADeletedChild_RemovesItsNameFromFormat8(string file, string purged, int format, bool isKept)
    {
        var existed = Apply(Set(Format, $"{format}"), Set("/config/bob/mail"), Set(file));

        Apply(Delete(file), Set(ControlPaths.PurgedVersions, purged), Set(ControlPaths.PurgedVersions, "/other"));

        Assert.Equal(isKept, _machine.CaptureAt(_machine.Applied).Bytes().AsSpan().IndexOf("/ann"u8) >= 0);
        Assert.Equal("v", Past("/config/bob", existed).GetEntry("/config/bob/mail")!.Text);
        var isUnknown = Record.Exception(() => Past(file, existed)) is DoozerTooLateException;
        Assert.Equal(DoozerPath.IsAtOrBelow(file, purged), isUnknown);
    }

    [Theory]
    [InlineData("/config/a", true)]
    [InlineData("/config", false)]
    [InlineData("/", false)]
    public void Apply_SecondPurgeOfADirectory_ErasesTheOverwrittenValuesBelowIt(string directory, bool keepsNeighbor)
    {
        Apply(Set(ControlPaths.PurgedVersions, directory));
        Apply(Set("/config/a/db/password", "hunter2"), Set("/config/ab", "neighbor"));
        Apply(Set("/config/a/db/password", "new"), Set("/config/ab", "new"));

        Apply(Set(ControlPaths.PurgedVersions, directory));

        var snapshot = _machine.CaptureAt(_machine.Applied).Bytes().AsSpan();
        Assert.Equal(-1, snapshot.IndexOf("hunter2"u8));
        Assert.Equal(keepsNeighbor, snapshot.IndexOf("neighbor"u8) >= 0);
    }

    [Fact]
    public void Apply_InvalidListOrEphemeralFile_LeavesTheVersionsUnchanged()
    {
        var lease = new LeaseId(7);
        Apply(Set("/config/a"), Set(ControlPaths.VersionedDirectories, "/config"), Set(lease.Path, "1000 me"));
        Apply(new Command(null, new DoozerTransaction([], [new(WriteKind.Set, "/config/lock", default, lease)], [])), Delete(lease.Path));

        Assert.Equal("/config/a", Assert.Single(Changes()).Path);
    }

    [Fact]
    public void Reconstruct_RandomChanges_MatchesTheHistoryAndEveryBackupResumes()
    {
        var random = new Random(1);
        string[] paths = ["/config/a", "/config/a/x", "/config/a/x/y", "/config/a-b", "/config/b/x", "/other"];
        var views = new List<StoreView>();
        for (var i = 0; i < 2500; i++, _now += random.Next(30_000))
        {
            var path = paths[random.Next(paths.Length)];
            Apply((random.Next(2) == 0 ? Delete(path) : Set(path, $"{i}")) with { Author = $"user{i % 3}" });
            views.Add(_machine.Current);
        }

        var reloaded = new StoreVersions(Reload(_machine, _machine.Applied).Current);
        foreach (var view in views.Where((_, index) => index % 97 == 0))
        {
            Assert.Equal(Describe(view), Describe(reloaded.Reconstruct("/config", view.Revision)));
            Assert.True(_machine.History.TryGetView(view.Revision, out var rebuilt));
            Assert.Equal(Backup.Encode(view, Glob.Everything), Backup.Encode(rebuilt, Glob.Everything));
        }
    }

    [Fact]
    public void CreateSuccessor_Backup_KeepsTheVersionsAndRefusesTheGap()
    {
        var first = Apply(Set("/config/a", "1") with { Author = "ann" });
        var expected = Describe(_machine.Current);
        var last = Apply(Set("/config/a", "2"));
        var backup = SnapshotCodec.Decode(Backup.Encode(_machine.Current, Glob.Everything)).View;

        var restored = new StoreVersions(Backup.CreateSuccessor(backup, _now * 1000, Join).View);

        Assert.Equal(expected, Describe(restored.Reconstruct("/config", first)));
        Assert.Equal(Describe(_machine.Current), Describe(restored.Reconstruct("/config", last)));
        Assert.Throws<DoozerTooLateException>(() => restored.Reconstruct("/config/a", last.Next));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public void CreateSuccessor_BackupWithALimit_HasTheRulesOfItsOwnFiles(int format)
    {
        Apply(Set(Format, $"{format}"), Set("/config/a"), Set(ControlPaths.VersionLimit, "total=5000 floor=1000"));
        var self = Consensus.NodeId.Parse("B");
        Command[] genesis = [.. ControlFiles.Genesis("local", self, "a", "h", "v"), ControlFiles.RecordFormat(self)];

        var restored = Backup.CreateSuccessor(_machine.Current, _now * 1000, genesis).View;

        Assert.Equal(new VersionRules(IsFair: true, Limit: null), restored.Versions.Table.Rules);
        Assert.Equal(VersionRules.Of(restored), restored.Versions.Table.Rules);
    }

    [Fact]
    public void Growth_OverwriteInVersionedDirectory_CoversThePreviousValue()
    {
        var write = Set("/config/a", new string('x', 10_000));
        Apply(write);
        var (before, predicted) = (_machine.MemoryBytes, MemoryCost.Growth(_machine, write with { Request = Request(1) }));
        Apply(write);

        Assert.InRange(_machine.MemoryBytes - before, 10_000, predicted);
    }

    private static List<string> Describe(StoreView view) =>
        [.. view.Walk(Glob.Parse("/config/**")).Select(file => $"{file.Show()} {file.TimeMs} {file.Author}")];

    private StoreView Past(string scope, Revision revision) => new StoreVersions(_machine.Current).Reconstruct(scope, revision);

    private List<DoozerEvent> Changes() => [.. new StoreVersions(_machine.Current).ChangesIn("/config")];

    private Revision Apply(params Command[] commands) =>
        _machine.Apply(_machine.Applied.Next, BatchCodec.Encode([.. commands.Select(CommandCodec.Encode)], _now))[^1].Revision;
}
