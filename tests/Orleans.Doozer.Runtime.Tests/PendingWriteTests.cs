using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class PendingWriteTests
{
    /// <summary>Whoever reads only that the outcome is unknown looks for the trouble in the network.</summary>
    [Theory]
    [InlineData(false, DoozerErrorCode.Unavailable, "the disk of node A is full; nothing was changed")]
    [InlineData(true, DoozerErrorCode.OutcomeUnknown,
        "the disk of node A is full; free space there; an unanswered attempt may have been applied; read the file to find out")]
    public async Task GiveUp_DiskIsFull_SaysSoWhateverBecameOfTheAttempts(bool mayHaveHappened, DoozerErrorCode code, string detail)
    {
        var write = new PendingWrite([1], 0, _ => { }) { MayBeApplied = mayHaveHappened };

        write.Abandon(DoozerErrorCode.Unavailable, "the disk of node A is full; nothing was changed", "the disk of node A is full");

        var reply = await write.Task;
        Assert.Equal((code, detail), (reply.Error, reply.Detail));
    }
}
