using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests the timestamp and author of a change.</summary>
public sealed class StampTests
{
    private const long Noon = 1_798_804_800_000;
    private readonly StateMachine _machine = NewMachine(history: 20_000, wholeStates: 1000);

    [Fact]
    public void Apply_StampedBatch_FileStatAndHistoryHaveTimeAndAuthor()
    {
        Apply(Noon, By("ann", Set("/a", "1")), By("bob", Set("/a", "2")), Set("/b"), By("ann", Delete("/a")));

        var time = DateTimeOffset.FromUnixTimeMilliseconds(Noon);
        Assert.Equal([(time, "ann"), (time, "bob"), (time, null), (time, "ann")], Events().Select(change => (change.Time!.Value, change.Author)));
        Assert.Equal((time, "bob"), (Events()[3].Previous!.Time, Events()[3].Previous!.Author));
        Assert.Equal((time, null), (_machine.Current.GetEntry("/b")!.Time, _machine.Current.GetEntry("/b")!.Author));
        Assert.Equal(time, _machine.Current.Stat("/b").Time);
        Assert.True(_machine.History.TryGetView(new(2), out var past));
        Assert.Equal("bob", past.Stat("/a").Author);
    }

    [Fact]
    public void Apply_BatchOfAnOldVersion_HasNeither()
    {
        _machine.Apply(Set("/a"));

        Assert.Equal((null, null), (_machine.Current.GetEntry("/a")!.Time, _machine.Current.GetEntry("/a")!.Author));
        Assert.Equal(0, _machine.TimeMs);
    }

    [Theory]
    [InlineData(5_000, 5_000)]
    [InlineData(-1, 0)]
    [InlineData(-60_000, 0)]
    [InlineData(-60_001, -60_001)]
    [InlineData(86_400_000, 86_400_000)]
    public void Time_NextLeadersClockDiffers_IsHeldForAMinuteOrCorrected(long step, long expected)
    {
        Apply(Noon, Set("/a"));
        Apply(Noon + step, Set("/b"));

        Assert.Equal(Noon + expected, _machine.TimeMs);
        Assert.Equal(Noon + expected, _machine.Current.GetEntry("/b")!.Time!.Value.ToUnixTimeMilliseconds());
    }

    [Fact]
    public void Outcome_Retry_HasTheTimeOfTheFirstAttempt()
    {
        var nothing = new Command(Request(1), new DoozerTransaction([], [], []));
        Assert.Equal(new CommandOutcome(DoozerErrorCode.None, default, false) { TimeMs = Noon }, Apply(Noon, nothing)[0]);
        Assert.Equal(new CommandOutcome(DoozerErrorCode.None, default, true) { TimeMs = Noon }, Apply(Noon + 1, nothing)[0]);
        Assert.Equal(Noon, Retry(Reload(_machine, _machine.Applied)).TimeMs);

        CommandOutcome Retry(StateMachine machine) => machine.Apply(machine.Applied.Next, BatchCodec.Encode([CommandCodec.Encode(nothing)], Noon + 2))[0];
    }

    [Fact]
    public void Snapshot_OfStampedStore_ContinuesLikeTheOriginal()
    {
        Apply(Noon, By("ann", Set("/a")), By("bob", Set("/b")), By("cid", Set("/b")));
        var copy = Reload(_machine, _machine.Applied);
        Assert.Equal(Show(_machine.Current), Show(copy.Current));

        var batch = Stamped(Noon - 10, By("dan", Set("/c")), By("ann", Set("/d")));
        _machine.Apply(_machine.Applied.Next, batch);
        copy.Apply(copy.Applied.Next, batch);
        Assert.Equal(_machine.CaptureAt(_machine.Applied).Bytes(), copy.CaptureAt(copy.Applied).Bytes());
        Assert.Equal([(Noon, "ann"), (Noon, "cid"), (Noon, "dan"), (Noon, "ann")], Show(copy.Current));
    }

    [Fact]
    public void Authors_MoreThanAreKept_OnlyNamesWithoutFilesAreForgotten()
    {
        Apply(Noon, By("ann", Set("/a")), By("bob", Set("/b")));
        Apply(Noon, [.. Enumerable.Range(0, AuthorTable.MaxAuthors).Select(i => By($"program {i}", Set("/busy")))]);
        Apply(Noon, By("bob", Set("/a")), By("new", Set("/new")));

        var view = Reload(_machine, _machine.Applied).Current;
        Assert.Equal([(Noon, "bob"), (Noon, "bob"), (Noon, $"program {AuthorTable.MaxAuthors - 1}"), (Noon, "new")], Show(view));
        Assert.Equal(Show(view), Show(_machine.Current));
        Assert.Equal(AuthorTable.MaxAuthors, view.Authors.Names.List.Count);

        // An author that reuses the number of an evicted name does not inherit its changes.
        Assert.Equal(["ann", "bob", null], Events().Take(3).Select(change => change.Author));
    }

    [Fact]
    public void Authors_AllHaveFiles_TheOldestIsForgottenAndNeverMistaken()
    {
        Apply(Noon, [.. Enumerable.Range(0, AuthorTable.MaxAuthors + 1).Select(i => By($"program {i}", Set($"/{i:d5}")))]);

        Assert.Equal([null, "program 1"], Show(_machine.Current).Take(2).Select(file => file.Author));
        Assert.Equal($"program {AuthorTable.MaxAuthors}", Show(_machine.Current)[^1].Author);
        Apply(Noon, Delete("/00000"), By("new", Set("/new")));
        Assert.Equal([null, "program 2"], Show(_machine.Current).Take(2).Select(file => file.Author));
    }

    [Fact]
    public void Backup_OfStampedStore_KeepsTimesAndAuthorsAndIsTheSameOnEveryNode()
    {
        Apply(Noon, Set("/ctl/node/A/format", "3"), Set("/ctl/node/A/addr"), By("ann", Set("/a")), By("bob", Set("/b")));
        var before = Backup.Encode(_machine.Current, Glob.Everything).ToList();
        var revision = _machine.Current.Revision;
        Apply(Noon + 1, By("cid", Set("/c")));
        Assert.True(_machine.History.TryGetView(revision, out var past));
        Assert.Equal(before, Backup.Encode(past, Glob.Everything));

        var restored = Backup.CreateSuccessor(SnapshotCodec.Decode(before).View, (Noon + 5) * 1000, [Set("/ctl/name")]).View;
        Assert.Equal([(Noon, "ann"), (Noon, "bob"), (Noon + 5, null)], Show(restored));
        var part = SnapshotCodec.Decode(Backup.Encode(_machine.Current, Glob.Parse("/?"))).View;
        Assert.Equal([(Noon, "ann"), (Noon, "bob"), (Noon + 1, "cid")], Show(part));
    }

    [Theory]
    [InlineData(101, 'a')]
    [InlineData(1, '\u001B')]
    [InlineData(1, '\u009B')]
    public void Command_InvalidAuthor_CannotBeRead(int length, char character)
    {
        var command = CommandCodec.Encode(By(new(character, length), Set("/a")));

        Assert.False(CommandCodec.TryDecode(command, out _));
        Assert.True(CommandCodec.TryDecode(CommandCodec.Encode(By(new('a', 100), Set("/a"))), out _));
        Assert.False(CommandCodec.TryDecode(CommandCodec.Encode(By("a", Set("/a"))), out _, StoreFormat.First));
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(253_402_300_800_000)]
    public void Batch_InvalidTime_IsRejected(long timeMs)
    {
        Assert.Null(BatchCodec.TryDecode(Stamped(timeMs, Set("/a"))));
        Assert.NotNull(BatchCodec.TryDecode(Stamped(Noon, Set("/a"))));
        Assert.Null(BatchCodec.TryDecode(Stamped(Noon, Set("/a")), StoreFormat.First));
    }

    private static Command By(string author, Command command) => command with { Author = author };

    private static byte[] Stamped(long timeMs, params IReadOnlyList<Command> commands) => BatchCodec.Encode([.. commands.Select(CommandCodec.Encode)], timeMs);

    private static List<(long? TimeMs, string? Author)> Show(StoreView view) =>
        [.. view.Walk(Glob.Everything).Select(file => (file.Time?.ToUnixTimeMilliseconds(), file.Author))];

    private IReadOnlyList<DoozerEvent> Events() => _machine.History.Read(new(1), int.MaxValue).Events;

    private IReadOnlyList<CommandOutcome> Apply(long timeMs, params IReadOnlyList<Command> commands) => _machine.Apply(_machine.Applied.Next, Stamped(timeMs, commands));
}
