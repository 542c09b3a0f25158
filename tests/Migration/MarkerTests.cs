namespace Orleans.Doozer.Migration.Tests;

/// <summary>Tests that a pass never replaces an application's data unless it is told to.</summary>
[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class MarkerTests(RedisFixture servers) : RedisTest(servers)
{
    [Fact]
    public async Task Pass_RepeatedAfterTheMove_KeepsTheNewerData()
    {
        await FillRedisAsync("ann");
        await Redis.CopyTo(Doozer).FinishAsync().SucceedsAsync();
        await Redis.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.TargetInUse, "already completed");

        await Doozer.RunAsync(async shop =>
        {
            await shop.Cart("ann").SetAsync("newer");
            await Redis.CopyTo(Doozer, overwrite: true).RehearseAsync().FailsAsync(CopyProblemKind.SiloRunning, "on the target");
        });
        await Redis.CopyTo(Doozer).RehearseAsync().FailsAsync(CopyProblemKind.TargetInUse, "Overwrite");
        await Redis.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.TargetInUse, "Overwrite");

        Assert.Contains("newer", await ReadDoozerAsync("ann"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finish_SiloHasRunOnTheTargetSinceTheRehearsal_NeedsOverwrite()
    {
        await FillRedisAsync("ann");
        await Redis.CopyTo(Doozer).RehearseAsync().SucceedsAsync();
        await Doozer.RunAsync(shop => shop.Cart("ann").SetAsync("newer"));

        await Redis.CopyTo(Doozer).FinishAsync().FailsAsync(CopyProblemKind.TargetInUse, "has joined the target");
        Assert.Contains("newer", await ReadDoozerAsync("ann"), StringComparison.Ordinal);

        await Redis.CopyTo(Doozer, overwrite: true).FinishAsync().SucceedsAsync();
        Assert.DoesNotContain("newer", await ReadDoozerAsync("ann"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pass_TargetHasOnlyAReminderAndNoMarker_NeedsOverwrite()
    {
        await FillRedisAsync("ann");
        await Doozer.RunAsync(shop => shop.Listener("first").StartAsync());
        await foreach (var file in Servers.Doozer.Client.WalkAsync($"/grain/{ServiceId}/**"))
        {
            await Servers.Doozer.Client.DeleteAsync(file.Path, Revision.Clobber);
        }

        await Redis.CopyTo(Doozer).RehearseAsync().FailsAsync(CopyProblemKind.TargetInUse, "no copy wrote");
    }

    [Theory]
    [InlineData("Copying reminders")]
    [InlineData("Verifying states")]
    public async Task Finish_CanceledAfterSomeWrites_SucceedsWhenRepeated(string step)
    {
        await Redis.RunAsync(async shop =>
        {
            await shop.AdvanceAsync(1);
            await shop.Listener("first").StartAsync();
        });
        using var stop = new CancellationTokenSource();
        using var hook = new ProgressHook(step, stop.Cancel);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Redis.CopyTo(Doozer, progress: hook).FinishAsync(stop.Token));
        await Redis.CopyTo(Doozer).FinishAsync().SucceedsAsync();

        await Doozer.RunAsync(shop => shop.AdvanceAsync(2));
    }

    [Fact]
    public async Task Finish_StateChangesInTheTargetAfterItsWrite_FailsTheVerification()
    {
        await FillRedisAsync("ann");
        using var hook = new ProgressHook(
            "Verifying states", () => Servers.Doozer.Client.SetAsync(PathOf("ann"), "{}", Revision.Clobber).Wait());

        await Redis.CopyTo(Doozer, progress: hook).FinishAsync().FailsAsync(CopyProblemKind.VerificationFailed, "cart/ann");
        await Redis.CopyTo(Doozer).FinishAsync().SucceedsAsync();
    }
}
