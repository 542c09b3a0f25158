namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests that the providers take no other failure for a full store, where they omit their markers and records.</summary>
public sealed class FailedCommitTests
{
    private readonly ScriptedCommits _store = ScriptedCommits.Create();

    [Theory]
    [InlineData(DoozerErrorCode.LimitExceeded, 1)]
    [InlineData(DoozerErrorCode.LimitExceeded, 300)]
    [InlineData(DoozerErrorCode.OutcomeUnknown, 1)]
    [InlineData(DoozerErrorCode.OutcomeUnknown, 300)]
    [InlineData(DoozerErrorCode.Unavailable, 300)]
    [InlineData(DoozerErrorCode.AccessDenied, 1)]
    public async Task WriteClearAndRemove_CommitIsThrottledOrFails_FailWithoutAFallback(DoozerErrorCode code, int keyLength)
    {
        var failure = new DoozerException(code, "failed") { IsThrottled = code == DoozerErrorCode.LimitExceeded };
        var grain = GrainId.Create("cart", new string('k', keyLength));
        var state = new GrainState<Cart>(new(), "5");
        var storage = new DoozerGrainStorage(
            _store.Client, new("shop", "carts"), new CartSerializer(), null!, TimeProvider.System);
        await using var reminders = SingleNode.Reminders(_store.Client, "shop");

        var write = await FailAsync(() => storage.WriteStateAsync("cart", grain, state));

        Assert.Same(failure, failure.IsThrottled ? write.InnerException : write);
        Assert.Same(failure, await FailAsync(() => storage.ClearStateAsync("cart", grain, state)));
        Assert.Same(failure, await FailAsync(() => reminders.RemoveRow(grain, "tick", "5")));
        Assert.Equal(3, _store.Commits.Count);
        Assert.Equal("5", state.ETag);

        Task<Exception> FailAsync(Func<Task> call)
        {
            _store.Failures.Enqueue(failure);
            return Assert.ThrowsAnyAsync<Exception>(call);
        }
    }
}
