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

        Assert.Equal(3, restarted.History.FindLastPurged("/a/secret", new(3))?.Value);
    }

    private static void AssertHidden(History history, Change change, List<(string Path, List<Change> Hidden)> purges)
    {
        Assert.Equal(purges.Exists(purge => purge.Hidden.Contains(change)), history.IsPurged(change.Path, change.Revision));
        foreach (var scope in Scopes)
        {
            var last = purges
                .Where(purge => DoozerPath.IsAtOrBelow(purge.Path, scope) || DoozerPath.IsAtOrBelow(scope, purge.Path))
                .SelectMany(purge => purge.Hidden)
                .Where(hidden => hidden.Revision >= change.Revision)
                .Max(hidden => (Revision?)hidden.Revision);
            Assert.Equal(last, history.FindLastPurged(scope, change.Revision));
        }
    }

    private sealed record Change(string Path, Revision Revision);
}
