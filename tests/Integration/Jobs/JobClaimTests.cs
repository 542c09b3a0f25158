namespace Orleans.Doozer.Integration.Tests;

public sealed class JobClaimTests : IsolatedStoreTest
{
    [Fact]
    public async Task Claim_AppliedWithAnUnknownOutcome_IsDeletedLongBeforeItExpires()
    {
        var path = JobFiles.ClaimOf("report");
        var step = new JobStep.Run("report", 0, new() { Plan = new("0 0 * * *", "UTC") });
        var before = await Store.Client.RevisionAsync();
        Store.MakeOutcomeUnknown(path, applied: true);

        await Assert.ThrowsAsync<DoozerOutcomeUnknownException>(() =>
            JobClaim.TryAcquireAsync(Store.Client, step, default, TimeSpan.FromHours(1), "me", TimeProvider.System, default));

        var changes = Store.Client.WatchAsync(path, before.Next).Take(2).Select(change => change.Kind);
        Assert.Equal([DoozerEventKind.Set, DoozerEventKind.Delete], await changes.ToListAsync().AsTask().WaitAsync(TestTimes.Hang));
    }
}
