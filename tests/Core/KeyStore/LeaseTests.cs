using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class LeaseTests
{
    private static readonly LeaseId Id = new(0x1f);
    private StateMachine _machine = NewMachine();

    [Fact]
    public void Delete_OfALease_DeletesAllThatIsBoundToIt()
    {
        Grant(Id);
        Bind("/b", Id);
        Bind("/a", Id);
        _machine.Apply(Set("/stays"));

        var outcome = _machine.ApplyOne(Delete(Id.Path));

        Assert.Equal(new CommandOutcome(DoozerErrorCode.None, new(7), false), outcome);
        Assert.Equal(
            ["5 Delete /a= was /a=v@3", "6 Delete /b= was /b=v@2", $"7 Delete {Id.Path}= was {Id.Path}=5000 me@1"], _machine.Events(5));
        Assert.Equal("/stays", Assert.Single(_machine.Current.Walk(Glob.Everything)).Path);
    }

    [Fact]
    public void Delete_OfALeaseAfterARestart_DeletesTheSame()
    {
        Bind("/a", Id, Grant(Id));
        _machine = Reload(_machine, _machine.Applied);

        _machine.Apply(Delete(Id.Path));

        Assert.Equal(0, _machine.Current.FileCount);
    }

    [Fact]
    public void Set_WithoutTheLease_UnbindsTheFile()
    {
        Grant(Id);
        Bind("/a", Id);
        _machine.Apply(Set("/a", "mine"));

        _machine.Apply(Delete(Id.Path));

        Assert.Equal("mine", _machine.Current.Get("/a").Value.Text());
    }

    [Fact]
    public void Set_BoundToAnExpiredLease_IsRejected()
    {
        Grant(Id);
        _machine.Apply(Delete(Id.Path));

        Assert.Equal(DoozerErrorCode.LeaseEnded, Bind("/a", Id).Error);
    }

    [Fact]
    public void Transaction_ThatGrantsALease_MayBindToIt()
    {
        var outcome = _machine.ApplyOne(new Command(null, new([], [Grants(Id, "5000"), new(WriteKind.Append, "/q", default, Id)], [])));

        Assert.Equal(new CommandOutcome(DoozerErrorCode.None, new(2), false), outcome);
    }

    /// <summary>
    /// Regression: a file that outlived its lease entered the lease table only after a restart, so nodes with the same log
    /// diverged.
    /// </summary>
    [Fact]
    public void Transaction_ThatBindsAndRevokesTheLease_LeavesNothing()
    {
        Grant(Id);
        _machine.ApplyOne(new Command(null, new([], [new(WriteKind.Set, "/a", default, Id), new(WriteKind.Delete, Id.Path)], [])));

        Assert.Equal(0, _machine.Current.FileCount);
    }

    [Fact]
    public void Transaction_ThatUnbindsAFileAndRevokesItsLease_KeepsTheFile()
    {
        Grant(Id);
        Bind("/a", Id);
        _machine.ApplyOne(new Command(null, new([], [new(WriteKind.Set, "/a", "mine"u8.ToArray()), new(WriteKind.Delete, Id.Path)], [])));

        Assert.Equal("mine", _machine.Current.Get("/a").Value.Text());
    }

    [Theory]
    [InlineData("/ctl/lease/000000000000001f", "999", DoozerErrorCode.BadLease)]
    [InlineData("/ctl/lease/000000000000001f", "86400001", DoozerErrorCode.BadLease)]
    [InlineData("/ctl/lease/000000000000001f", "-5000", DoozerErrorCode.BadLease)]
    [InlineData("/ctl/lease/000000000000001f", "5000x", DoozerErrorCode.BadLease)]
    [InlineData("/ctl/lease/000000000000001f", "", DoozerErrorCode.BadLease)]
    [InlineData("/ctl/lease/000000000000001F", "5000", DoozerErrorCode.BadPath)]
    [InlineData("/ctl/lease/0000000000000000", "5000", DoozerErrorCode.BadPath)]
    [InlineData("/ctl/lease/1f", "5000", DoozerErrorCode.BadPath)]
    [InlineData("/ctl/lease/000000000000001f/x", "5000", DoozerErrorCode.BadPath)]
    [InlineData("/ctl/lease/000000000000001f", "1000", DoozerErrorCode.None)]
    [InlineData("/ctl/leases", "anything", DoozerErrorCode.None)]
    public void Set_InTheLeaseDirectory_AcceptsOnlyLeases(string path, string value, DoozerErrorCode expected) =>
        Assert.Equal(expected, _machine.ApplyOne(Set(path, value)).Error);

    [Fact]
    public void Set_BoundToAFullLease_IsRefused()
    {
        Grant(Id);
        var files = Enumerable.Range(0, LeaseId.MaxFiles).Select(i => new Command(null, new([], [new(WriteKind.Set, $"/f/{i}", default, Id)], [])));
        _machine.Apply([.. files]);

        Assert.Equal(DoozerErrorCode.LimitExceeded, Bind("/one/more", Id).Error);
        Assert.Equal(DoozerErrorCode.None, _machine.ApplyOne(Delete(Id.Path)).Error);
        Assert.Equal(0, _machine.Current.FileCount);
    }

    private static DoozerWrite Grants(LeaseId id, string time) => new(WriteKind.Set, id.Path, System.Text.Encoding.UTF8.GetBytes(time));

    private CommandOutcome Grant(LeaseId id) => _machine.ApplyOne(Set(id.Path, "5000 me"));

    private CommandOutcome Bind(string path, LeaseId id, CommandOutcome? after = null)
    {
        Assert.Equal(DoozerErrorCode.None, after?.Error ?? DoozerErrorCode.None);
        return _machine.ApplyOne(new Command(null, new([], [new(WriteKind.Set, path, "v"u8.ToArray(), id)], [])));
    }
}
