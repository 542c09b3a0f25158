namespace Orleans.Doozer.Common.Tests;

/// <summary>The class of each kind of write, alone and beside the others, and the edges of the ceilings.</summary>
public sealed class WriteClassTests
{
    private const string Queue = "/orleans-stream/shop/events/0";
    private const string Entry = "/lock/a/0000000000000001";

    private static readonly LeaseId Lease = new(7);
    private static readonly DoozerWrite Released = new(WriteKind.Set, Entry, LockQueueFiles.Released);
    private static readonly DoozerWrite JobState = Set(JobFiles.StateOf("report"));

    private static readonly Kind[] Kinds =
    [
        new(WriteClass.Publication, ChangesData: true, Set(Queue) with { Kind = WriteKind.Append }),
        new(WriteClass.Data, ChangesData: true, Set("/data")),
        new(WriteClass.Data, ChangesData: true, Set(Entry)),
        new(WriteClass.Data, ChangesData: true, Released, Delete("/lock/a/0000000000000002")),
        new(WriteClass.Data, ChangesData: false, Set("/ctl/other")),
        new(WriteClass.Acquisition, ChangesData: false, Set("/lock/a") with { Kind = WriteKind.Append, Lease = Lease }),
        new(WriteClass.Acquisition, ChangesData: false, Set("/orleans/shop/silo/address")),
        new(WriteClass.Acquisition, ChangesData: false, JobState, Delete(JobFiles.ClaimOf("other"))),
        new(WriteClass.Completion, ChangesData: false, JobState, Delete(JobFiles.ClaimOf("report"))),
        new(WriteClass.Completion, ChangesData: false, Set("/ctl/access/shop")),
        new(WriteClass.Release, ChangesData: false, Released, Delete(Entry)),
        new(WriteClass.Release, ChangesData: true, Delete("/data")),
        new(WriteClass.Release, ChangesData: false, new DoozerWrite(WriteKind.Nop, "/")),
    ];

    [Fact]
    public void Transaction_HasAnyTwoKindsInAnyOrderOrBranch_GetsTheLowerClass()
    {
        foreach (var (first, second) in Kinds.SelectMany(_ => Kinds, (first, second) => (first, second)))
        {
            DoozerWrite[] both = [.. first.Writes, .. second.Writes];
            var expected = (new[] { first.Class, second.Class }.Min(), first.ChangesData || second.ChangesData);

            Assert.All(
                (DoozerTransaction[])[new([], both, []), new([], [], both), new([], first.Writes, second.Writes)],
                each => Assert.Equal(expected, (WriteClasses.Of(each), WriteClasses.ChangesData(each))));
        }
    }

    [Fact]
    public void Ceilings_BelowTheLimit_AreThoseOfStreamsAndTombstones() => Assert.Equal(
        Enum.GetValues<WriteClass>().Where(each => each < WriteClass.Data),
        Enum.GetValues<WriteClass>().Where(each => Ceiling.Of(each) is { IsBelowLimit: true }));

    [Theory]
    [InlineData(100, 100, false)]
    [InlineData(200, 100, true)]
    [InlineData(1000, 0, false)]
    public void DelayedPublication_AtTheEdgeOfItsRoom_IsRefusedOnlyForDelayedBatches(long used, long delayed, bool isRefused) =>
        Assert.Equal(isRefused, Ceiling.Of(WriteClass.DelayedPublication)!.IsReachedByDelays(used, new(delayed, delayed), 1000));

    [Theory]
    [InlineData(49, false)]
    [InlineData(50, false)]
    [InlineData(51, true)]
    public void Backlog_MoreThanHalfIsDelayed_IsMostlyDelayed(long delayed, bool expected) =>
        Assert.Equal(expected, new StreamUse(100, delayed).IsMostlyDelayed);

    private static DoozerWrite Set(string path) => new(WriteKind.Set, path, new byte[1]);

    private static DoozerWrite Delete(string path) => new(WriteKind.Delete, path);

    private sealed record Kind(WriteClass Class, bool ChangesData, params DoozerWrite[] Writes);
}
