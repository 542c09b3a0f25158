using System.Text;
using CsCheck;
using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests which part of the history a purge hides.</summary>
public sealed class PurgeTests
{
    private static readonly string[] Files = ["/a/secret", "/a/secrets", "/ab", "/b/c/d", "/b/e"];
    private static readonly string[] Scopes = [.. Files, "/", "/a", "/b", "/b/c", "/a/secret/below", "/unchanged"];

    [Fact]
    public void History_AfterGeneratedWritesAndPurges_HidesTheEarlierChangesWithinEachPath() => Gen.Int.Seeded().Sample(
        seed =>
        {
            var random = new Random(seed);
            var machine = NewMachine(history: random.Next(3, 12));
            var changes = new List<Change>();
            var purges = new List<(string Path, List<Change> Hidden)>();
            for (var revision = 1; revision <= 40; revision++)
            {
                var command = Set(Files[random.Next(Files.Length)]);
                if (random.Next(3) == 0)
                {
                    var scope = Scopes[random.Next(Scopes.Length)];
                    purges.Add((scope, changes.FindAll(change => DoozerPath.IsAtOrBelow(change.Path, scope))));
                    command = Set(ControlPaths.PurgedVersions, scope);
                }

                machine.Apply(command);
                changes.Add(new(command.Write.Path, machine.Current.Revision));
                changes.RemoveAll(change => change.Revision < machine.History.Oldest);
                changes.ForEach(change => AssertHidden(machine.History, change, purges));
            }
        },
        iter: 30);

    [Fact]
    public void Purge_NodeRestartsFromAnEarlierSnapshot_HidesTheSameChanges()
    {
        var machine = NewMachine();
        machine.Apply(Set("/a/secret", "plain"), Set("/b"));
        var restarted = Reload(machine, new Slot(1));

        restarted.Apply(Set("/a/secret", "newer"), Set(ControlPaths.PurgedVersions, "/a/secret"));

        Assert.Equal(3, restarted.History.FindLastPurged(new("/a/secret"), new(3))?.Value);
    }

    [Theory]
    [InlineData("/**", null, null)]
    [InlineData("/**", "/b/replaced", "/c/kept")]
    [InlineData("/*/kept", null, "/a/kept /c/kept")]
    [InlineData("/a/**", null, "/a/kept")]
    [InlineData("/c/**", null, "/c/kept")]
    public void Walk_BeforePurges_OmitsErasedFilesAndFailsOnlyForAReplacedValue(string pattern, string? after, string? expected)
    {
        var (history, before) = PurgeAll();
        var glob = Glob.Parse(pattern);
        var scope = ReadScope.Of(glob) with { After = after, OmitsErased = true };

        if (expected is null)
        {
            Assert.Throws<DoozerTooLateException>(() => Read(history, scope, before));
            return;
        }

        Assert.Equal(expected.Split(' '), Read(history, scope, before).Walk(glob, after).Select(file => file.Path));
    }

    [Fact]
    public void Read_BeforePurges_FailsOnlyIfItNeedsAnErasedValue()
    {
        var (history, before) = PurgeAll();

        Assert.Equal(["kept"], Read(history, ReadScope.OfNames("/a"), before).List("/a", null, 10).Names);
        Assert.Equal(["replaced"], Read(history, ReadScope.OfNames("/b"), before).List("/b", null, 10).Names);
        Assert.NotNull(Read(history, new("/a/kept"), before).GetEntry("/a/kept"));
        Assert.Equal(2, Read(history, ReadScope.Of(Glob.Parse("/*/kept")), before).Walk(Glob.Parse("/*/kept")).Count());
        Assert.Throws<DoozerTooLateException>(() => Read(history, ReadScope.OfNames("/b/replaced"), before));
        Assert.Throws<DoozerTooLateException>(() => Read(history, new("/a/erased/state"), before));
        Assert.Throws<DoozerTooLateException>(() => Read(history, ReadScope.Of(Glob.Parse("/a/**")), before));
    }

    [Fact]
    public void Record_OfAPurge_HasOnlyAHashOnEveryRoute()
    {
        var machine = NewMachine();
        machine.Apply(Set(ControlPaths.PurgedVersions, "/ann"));
        var view = machine.Current;
        machine.Apply(Set(ControlPaths.PurgedVersions, ControlPaths.NoPurge));
        var changes = machine.History.Read(view.Revision, 2).Events;
        var backup = Backup.Encode(view, Glob.Everything, verify: drift => Assert.Equal(0UL, drift)).SelectMany(chunk => chunk);

        string?[] shown =
        [
            Encoding.UTF8.GetString(view.Get(ControlPaths.PurgedVersions).Value.Span),
            view.GetEntry(ControlPaths.PurgedVersions)?.Text,
            view.Walk(Glob.Everything).Single().Text,
            Subtree.Of(view).WalkSteps(Glob.Everything).Single(file => file is not null)?.Text,
            changes[0].Text,
            changes[1].Previous?.Text,
        ];

        const string Hash = "sha256:77adf1ecc49f89ec3c69737dd9bdaf55584b630de5348bd21588bcbb094fcc54";
        Assert.All(shown, text => Assert.Equal(Hash, text));
        Assert.Equal(Hash.Length, view.Stat(ControlPaths.PurgedVersions).Length);
        Assert.Contains(Hash, Encoding.ASCII.GetString([.. backup]), StringComparison.Ordinal);
        Assert.Equal(ControlPaths.NoPurge, changes[1].Text);
    }

    /// <summary>Deletes, replaces and creates files after a revision, and purges all of them.</summary>
    private static (History History, Revision Before) PurgeAll()
    {
        var machine = NewMachine();
        machine.Apply(Set("/a/erased/state"), Set("/a/kept"), Set("/b/replaced", "old"), Set("/c/kept"));
        var before = machine.Current.Revision;
        machine.Apply(Set("/a/erased/state", "cleared"), Delete("/a/erased/state"), Set("/b/replaced", "new"), Set("/c/later"));
        machine.Apply(Set(ControlPaths.PurgedVersions, "/"), Set("/a/erased/state", "again"));
        return (machine.History, before);
    }

    private static StoreView Read(History history, ReadScope scope, Revision revision)
    {
        var erased = ErasedFiles.Find(history, scope, revision);
        Assert.True(history.TryGetView(revision, out var view));
        return erased.RemoveFrom(view);
    }

    private static void AssertHidden(History history, Change change, List<(string Path, List<Change> Hidden)> purges)
    {
        Assert.Equal(purges.Exists(purge => purge.Hidden.Contains(change)), history.IsPurged(change.Path, change.Revision));
        foreach (var scope in Scopes)
        {
            var last = purges
                .SelectMany(purge => purge.Hidden)
                .Where(hidden => hidden.Revision >= change.Revision && DoozerPath.IsAtOrBelow(hidden.Path, scope))
                .Max(hidden => (Revision?)hidden.Revision);
            Assert.Equal(last, history.FindLastPurged(new(scope), change.Revision));
        }
    }

    private sealed record Change(string Path, Revision Revision);
}
