using System.Reflection;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests that the providers do not take a throttled write for a full store, where they omit their markers.</summary>
public sealed class ThrottledWriteTests
{
    private readonly IDoozer _client = DispatchProxy.Create<IDoozer, ReminderWriterTests.HeldStore>();

    public ThrottledWriteTests() =>
        Store.Released.SetResult(new DoozerException(DoozerErrorCode.LimitExceeded, "rate") { IsThrottled = true });

    private ReminderWriterTests.HeldStore Store => (ReminderWriterTests.HeldStore)_client;

    [Fact]
    public async Task State_ClearIsThrottled_IsNotDeletedWithoutATombstone()
    {
        var tombstones = new StateTombstones(_client, "owner", TimeProvider.System);

        await Assert.ThrowsAsync<DoozerException>(() => tombstones.ClearAsync("/state", new(5), null, CancellationToken.None));

        Assert.Single(Store.Commits);
    }

    [Fact]
    public async Task Reminder_RemovalIsThrottled_IsNotDeletedWithoutTheMarker()
    {
        await using var reminders = SingleNode.Reminders(_client, "shop");

        await Assert.ThrowsAsync<DoozerException>(() => reminders.RemoveRow(GrainId.Parse("cart/1"), "tick", "5"));

        Assert.Single(Store.Commits);
    }
}
