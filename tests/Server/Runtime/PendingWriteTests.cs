using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class PendingWriteTests
{
    /// <summary>An operator who sees only "outcome unknown" would look for a network problem.</summary>
    [Theory]
    [InlineData(false, DoozerErrorCode.Unavailable, "^the disk of node A is full; nothing was changed$")]
    [InlineData(true, DoozerErrorCode.OutcomeUnknown,
        "^the disk of node A is full; free space.*may have been applied.*read the file")]
    public async Task GiveUp_DiskIsFull_ReportsItRegardlessOfTheAttempts(
        bool mayHaveHappened, DoozerErrorCode code, string pattern)
    {
        var write = new PendingWrite([1], 0, _ => { }) { MayBeApplied = mayHaveHappened };

        write.Abandon(DoozerErrorCode.Unavailable, "the disk of node A is full; nothing was changed", "the disk of node A is full");

        var reply = await write.Task;
        Assert.Equal(code, reply.Error);
        Assert.Matches(pattern, reply.Detail);
    }
}
