using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class TransactionTests
{
    private readonly StateMachine _machine = NewMachine();

    [Fact]
    public void Apply_WhenAllConditionsHold_MakesTheFirstChanges()
    {
        _machine.Apply(Set("/a", "1"), Set("/b", "2"));

        var outcome = Commit(
            [new("/a", CompareKind.At, new(1)), new("/b", CompareKind.Value, Value: "2"u8.ToArray()), new("/c", CompareKind.At, Revision.Missing)],
            [Put("/a", "3"), new(WriteKind.Delete, "/b"), Put("/c", "4")],
            [Put("/never", "")]);

        Assert.Equal(new CommandOutcome(DoozerErrorCode.None, new(5), false), outcome);
        Assert.Equal(["3 Set /a=3 was /a=1@1", "4 Delete /b= was /b=2@2", "5 Set /c=4 was "], _machine.Events(3));
    }

    [Fact]
    public void Apply_WhenOneConditionFails_MakesTheOtherChanges()
    {
        _machine.Apply(Set("/a"));

        var outcome = Commit([new("/a", CompareKind.Exists), new("/a", CompareKind.At, new(2))], [Put("/never", "")], [Put("/b", "1")]);

        Assert.Equal(new CommandOutcome(DoozerErrorCode.RevisionMismatch, new(2), false), outcome);
        Assert.Equal(["2 Set /b=1 was "], _machine.Events(2));
    }

    [Theory]
    [InlineData("/f", CompareKind.At, 1, true)]
    [InlineData("/f", CompareKind.At, 2, false)]
    [InlineData("/f", CompareKind.NotNewer, 2, true)]
    [InlineData("/f", CompareKind.Exists, 0, true)]
    [InlineData("/d", CompareKind.Exists, 0, false)]
    [InlineData("/d", CompareKind.At, 0, false)]
    [InlineData("/d", CompareKind.At, -2, true)]
    [InlineData("/gone", CompareKind.At, 0, true)]
    [InlineData("/gone", CompareKind.At, 3, false)]
    [InlineData("/gone", CompareKind.NotNewer, 3, true)]
    [InlineData("/gone", CompareKind.Value, 0, false)]
    [InlineData("/f/below", CompareKind.At, 0, true)]
    [InlineData("no path", CompareKind.At, 0, false)]
    public void Condition_OnEachKindOfPath_HoldsOrNot(string path, CompareKind kind, long revision, bool holds)
    {
        _machine.Apply(Set("/f"), Set("/d/f"), Set("/gone"), Delete("/gone"));

        var outcome = Commit([new(path, kind, new(revision))], [], []);

        Assert.Equal(holds ? DoozerErrorCode.None : DoozerErrorCode.RevisionMismatch, outcome.Error);
        Assert.Equal(new Revision(4), outcome.Revision);
    }

    [Fact]
    public void Apply_WhenALaterChangeIsRefused_ChangesNothing()
    {
        _machine.Apply(Set("/a", "1"), Set("/d/f"));
        var before = _machine.Current;

        var outcome = Commit([], [Put("/a", "2"), new(WriteKind.Delete, "/d/f"), Put("/a/below", "3")], []);
        var next = _machine.ApplyOne(Set("/b", "next"));

        Assert.Equal(new CommandOutcome(DoozerErrorCode.NotDirectory, new(2), false), outcome);
        Assert.Equal(new Revision(3), next.Revision);
        Assert.Equal("2 1 2 8 /a=1@1 /d/f=v@2", before.Show());
        Assert.Equal("3 3 3 14 /a=1@1 /b=next@3 /d/f=v@2", _machine.Current.Show());
    }

    [Fact]
    public void Apply_OfDependentChanges_EachSeesTheEarlierOnes()
    {
        _machine.Apply(Set("/a"));

        var outcome = Commit([], [new(WriteKind.Delete, "/a"), Put("/a/b", "1")], []);

        Assert.Equal(DoozerErrorCode.None, outcome.Error);
        Assert.Equal("3 2 1 5 /a/b=1@3", _machine.Current.Show());
        Assert.Equal("1 1 1 3 /a=v@1", View(1));
    }

    [Fact]
    public void Append_ToADirectory_NamesFilesInTheirOrder()
    {
        _machine.Apply(Nop());

        Commit([], [new(WriteKind.Append, "/q", "1"u8.ToArray()), new(WriteKind.Append, "/q", "2"u8.ToArray())], []);

        Assert.Equal(["0000000000000002", "0000000000000003"], _machine.Current.List("/q", null, 10).Names);
        Assert.Equal("1", _machine.Current.Get(DoozerWrite.AppendedPath("/q", new(2))).Value.Text());
    }

    [Fact]
    public void Retry_OfATransaction_IsAnsweredAsTheFirstTime()
    {
        var command = new Command(Request(1), new([new("/a", CompareKind.At, Revision.Missing)], [Put("/a", "1")], [Put("/b", "2")]));

        var first = _machine.ApplyOne(command);
        var second = Reload(_machine, _machine.Applied).ApplyOne(command);

        Assert.Equal(first with { Duplicate = true }, second);
    }

    [Theory]
    [InlineData("/bound", 7, true)]
    [InlineData("/bound", 8, false)]
    [InlineData("/missing", 0, false)]
    public void LeaseCondition_FileOfAnotherLeaseOrNone_Fails(string path, long lease, bool holds)
    {
        Commit([], [Put(new LeaseId(7).Path, "1000"), Put("/bound", "") with { Lease = new(7) }], []);

        var outcome = Commit([new(path, CompareKind.Lease, Lease: new(lease))], [], []);

        Assert.Equal(holds, outcome.Error == DoozerErrorCode.None);
    }

    [Theory]
    [InlineData("/count", DoozerErrorCode.None, "42")]
    [InlineData("/new", DoozerErrorCode.None, "2")]
    [InlineData("/d/text", DoozerErrorCode.BadCounter, "v")]
    [InlineData("/ctl/count", DoozerErrorCode.BadCounter, "")]
    [InlineData("/d", DoozerErrorCode.IsDirectory, "")]
    public void Add_ToEachKindOfPath_ChangesOnlyACounter(string path, DoozerErrorCode error, string value)
    {
        _machine.Apply(Set("/count", "40"), Set("/d/text"));

        Assert.Equal(error, Commit([], [Put(path, "2") with { Kind = WriteKind.Add }], []).Error);
        Assert.Equal(value, _machine.Current.Get(path).Value.Text());
    }

    [Theory]
    [InlineData(8, 0, 7)]
    [InlineData(8, 9, 9)]
    [InlineData(7, 0, 0)]
    public void Add_ToAnEphemeralFile_KeepsItsLeaseFromFormat8(int format, long written, long expected)
    {
        _machine.Apply(Set("/ctl/node/A/format", $"{format}"), Set("/ctl/node/A/addr"));
        _machine.Apply(Set(new LeaseId(7).Path, "1000"), Set(new LeaseId(9).Path, "1000"));
        Commit([], [Put("/n", "1") with { Lease = new(7) }], []);

        Commit([], [Put("/n", "2") with { Kind = WriteKind.Add, Lease = new(written) }], []);

        Assert.Equal(("3", expected), (_machine.Current.Get("/n").Value.Text(), _machine.Current.LeaseOf("/n").Value));
    }

    /// <summary>The commands of one slot may change their own copy of the tree in place, which a rejected one must not.</summary>
    [Theory]
    [InlineData("/a", "/a/below")]
    [InlineData("/ctl/cal/0", null)]
    public void Apply_RejectedAfterAnotherCommandOfItsSlot_ChangesNothing(string path, string? invalid)
    {
        var machine = NewMachine(wholeStates: 100);
        machine.Apply(Set("/ctl/node/A/addr"), Set(path, "A"));
        DoozerWrite[] writes = invalid is null ? [Put(path, "")] : [Put(path, ""), Put(invalid, "")];

        var outcomes = machine.Apply(Set("/ctl/cal/1", ""), new Command(Request(1), new([], writes, [])));

        Assert.Equal(DoozerErrorCode.None, outcomes[0].Error);
        Assert.NotEqual(DoozerErrorCode.None, outcomes[1].Error);
        Assert.False(outcomes[1].Duplicate);
        Assert.Equal("A", machine.Current.Get(path).Value.Text());
    }

    [Fact]
    public void History_InsideATransaction_EndsAtTheOneBefore()
    {
        _machine.Apply(Set("/a"));
        Commit([], [Put("/b", ""), Put("/c", ""), Put("/d", "")], []);

        Assert.Equal(new Revision(1), _machine.History.LastTransactionEndBefore(new(4)));
    }

    [Fact]
    public void Revocation_OfAnUnknownLease_Succeeds() =>
        Assert.Equal(DoozerErrorCode.None, _machine.ApplyOne(Delete(new LeaseId(7).Path)).Error);

    private static DoozerWrite Put(string path, string value) => new(WriteKind.Set, path, System.Text.Encoding.UTF8.GetBytes(value));

    private CommandOutcome Commit(DoozerCompare[] compares, DoozerWrite[] then, DoozerWrite[] otherwise) =>
        _machine.ApplyOne(new Command(null, new(compares, then, otherwise)));

    private string View(long revision) => _machine.History.TryGetView(new(revision), out var view) ? view.Show() : "too late";
}
