using CsCheck;

namespace Orleans.Doozer.Common.Tests;

public sealed class DelayedBatchesTests
{
    private static readonly StreamFiles Files = new("shop", "events");
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(57);

    [Fact]
    public void Moves_OfGeneratedBatches_TakeEachDueOneOnceAndInOrder() =>
        Gen.Select(Gen.Int[-3, 1], Gen.Int[0, 7], Gen.Frequency((30, Gen.Const(10)), (1, Gen.Const(40_000))))
            .Array[0, 3 * DelayedBatches.MaxMoved].Seeded().Sample(batches =>
            {
                var planned = batches.Select((batch, index) =>
                {
                    var (dueInMs, queue, bytes) = batch;
                    var directory = DelayedBatches.DirectoryOf(Files.Root, queue, Now.AddMilliseconds(dueInMs));
                    var revision = new Revision(index + 1);
                    var file = new DoozerEntry(DoozerWrite.AppendedPath(directory, revision), new byte[bytes], revision);
                    return (File: file, Queue: Files.QueueOf(queue), IsDue: dueInMs <= 0);
                }).ToList();

                var moves = DelayedBatches.PlanMoves(planned.Select(each => each.File), Now).ToList();

                var due = planned.FindAll(each => each.IsDue);
                Assert.Equal(
                    due.SelectMany(each => new DoozerWrite[]
                    {
                        new(WriteKind.Delete, each.File.Path), new(WriteKind.Append, each.Queue, each.File.Value),
                    }),
                    moves.SelectMany(move => move.Then));
                Assert.Equal(
                    due.Select(each => new DoozerCompare(each.File.Path, CompareKind.At, each.File.Revision)),
                    moves.SelectMany(move => move.If));
                Assert.All(moves, move => Assert.True(DelayedBatches.IsMove(move)));
                Assert.All(moves, move => Assert.InRange(move.If.Length + move.Then.Length, 3, DoozerTransaction.MaxParts));
            });
}
