using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests which part of the history a purge hides.</summary>
public sealed class PurgeTests
{
    private readonly StateMachine _machine = NewMachine();

    public PurgeTests()
    {
        _machine.Apply(Set("/a/secret", "plain"), Set("/a/secrets"), Set("/a/secret", "cipher"), Set("/b"));
        _machine.Apply(Set(ControlPaths.PurgedVersions, "/a/secret"), Set("/a/secret", "later"));
    }

    [Theory]
    [InlineData("/a/secret", 1, true)]
    [InlineData("/a/secret", 3, true)]
    [InlineData("/a/secret/below", 3, true)]
    [InlineData("/a/secrets", 2, false)]
    [InlineData("/a/secret", 6, false)]
    public void Change_AfterAPurge_IsHiddenOnlyIfItIsEarlierAndWithinThePath(string path, long revision, bool isHidden) =>
        Assert.Equal(isHidden, _machine.History.IsPurged(path, new(revision)));

    [Theory]
    [InlineData("/", 3, 3L)]
    [InlineData("/a/secret/below", 1, 3L)]
    [InlineData("/a/secret", 4, null)]
    [InlineData("/a/secrets", 1, null)]
    public void Scope_AfterAPurge_IsAffectedOnlyUpToThePathsLastChange(string scope, long from, long? last) =>
        Assert.Equal(last, _machine.History.FindLastPurged(scope, new(from))?.Value);

    [Fact]
    public void Purge_OfAParentAndThenOfAnUnchangedPath_KeepsTheEarlierOnes()
    {
        _machine.Apply(Set(ControlPaths.PurgedVersions, "/a"), Set(ControlPaths.PurgedVersions, "/c"));

        Assert.True(_machine.History.IsPurged("/a/secret", new(6)));
        Assert.Null(_machine.History.FindLastPurged("/c", new(1)));
    }

    [Fact]
    public void Purge_NodeRestartsFromAnEarlierSnapshot_HidesTheSameChanges()
    {
        var restarted = Reload(_machine, new Slot(1));
        restarted.Apply(Set("/a/secret", "newer"), Set(ControlPaths.PurgedVersions, "/a/secret"));

        Assert.Equal(5, restarted.History.FindLastPurged("/a/secret", new(5))?.Value);
    }
}
