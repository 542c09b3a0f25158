using System.Globalization;
using System.Text;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The decision whether a state has applied an event.</summary>
public sealed class AppliedMarksTests
{
    [Fact]
    public void Marks_WithFixedSeeds_NeitherSkipNorRepeatAnEvent() => Run(first: 0, count: 500);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public void Marks_WithFreshSeeds_NeitherSkipNorRepeatAnEvent()
    {
        const int Count = 10_000;
        var variant = uint.Parse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);
        Run((int)(variant % 200_000) * Count, Count);
    }

    [Theory]
    [InlineData(MarkBug.CommitIgnoresTheBatch, "applied twice")]
    [InlineData(MarkBug.CommitIgnoresTheMarks, "applied twice")]
    [InlineData(MarkBug.CleanupIgnoresTheBatch, "applied twice")]
    [InlineData(MarkBug.CopiedMarksCount, "skipped")]
    public void Simulation_WithAnInjectedBug_FindsIt(MarkBug bug, string finding) => Assert.Contains(
        Enumerable.Range(0, 10_000).Select(seed => Record.Exception(new MarkWorld(seed, bug).Run)),
        failure => failure?.Message.Contains(finding, StringComparison.Ordinal) == true);

    [Fact]
    public void Marks_Damaged_AreAnErrorThatNamesTheFile()
    {
        var batch = Batches.File(1, Batches.Stream(0));
        var path = AppliedMarks.PathOf(Batches.Files, batch.Path, "/grain/shop/Default/ledger%2Fa/state");
        var item = new QueuedEvent(batch.Path, batch.Revision, 0);
        var marks = new DoozerEntry(path, "no bits"u8.ToArray(), new(2));

        var error = Assert.Throws<InvalidOperationException>(
            () => AppliedMarks.Decide(item, batch.Revision, path, marks, ValueCodec.Create(Batches.Keys)));

        Assert.Contains(path, error.Message);
    }

    [Theory]
    [InlineData(null, 9, "0002")]
    [InlineData("0002", 0, "0102")]
    [InlineData("01", 17, "010002")]
    public void Marks_OfAnotherEventOfTheBatch_AreExtendedInTheStoredFormat(string? before, int index, string after)
    {
        var batch = Batches.File(1, Batches.Stream(0));
        var marks = before is null ? null : new DoozerEntry("/marks", Encoding.ASCII.GetBytes(before), new(5));
        var item = new QueuedEvent(batch.Path, batch.Revision, index);

        var change = AppliedMarks.Decide(item, batch.Revision, "/marks", marks, ValueCodec.Create())!;

        Assert.Equal(after, Encoding.ASCII.GetString(change.Write.Value.Span));
        Assert.Contains(new DoozerCompare("/marks", CompareKind.At, new(before is null ? 0 : 5)), change.Conditions);
    }

    // Marks are stored data: another path would apply the backlog of an upgrade again.
    [Fact]
    public void PathOf_AState_IsStable() => Assert.Equal(
        "/orleans-stream/shop/events/applied/0/0000000000000007/742218238d2d93e670dd002ccb5ff8fd",
        AppliedMarks.PathOf(Batches.Files, Batches.File(7, Batches.Stream(0)).Path, "/grain/shop/Default/ledger%2Fa/state"));

    [Fact]
    public void PathOf_ANamedHandler_IsStable() => Assert.Equal(
        "/orleans-stream/shop/events/applied/0/0000000000000007/6a3f33bf910a5c3bbe6cd735b8ea831c",
        AppliedMarks.PathOf(Batches.Files, Batches.File(7, Batches.Stream(0)).Path, "/grain/shop/Default/a/state", "points"));

    private static void Run(int first, int count)
    {
        var worlds = Enumerable.Range(first, count).Select(seed =>
        {
            var world = new MarkWorld(seed, MarkBug.None);
            if (Record.Exception(world.Run) is { } failure)
            {
                Assert.Fail($"seed {seed}: {failure}");
            }

            return (world.Applied, world.Repetitions, world.LateCalls);
        }).ToList();

        // Refusing every call would also skip nothing.
        Assert.True(worlds.Sum(world => world.Applied) > 5 * count);
        Assert.True(worlds.Sum(world => world.Repetitions) > count);
        Assert.True(worlds.Sum(world => world.LateCalls) > count);
    }
}
