namespace Orleans.Doozer.Streaming.Tests;

public interface IErasedCustomer : IGrainWithStringKey
{
    Task RegisterAsync(string address);

    Task EraseAsync();

    Task PurgeAsync();
}

/// <summary>The code of "Erase a customer" in docs/guides/versions.md, which <see cref="CustomerErasureTests"/> runs.</summary>
public sealed class ErasedCustomer([PersistentState("profile")] IPersistentState<Box> profile)
    : Grain, IErasedCustomer, IRemindable
{
    public static async Task PurgeEventsAsync(IDoozer doozer)
    {
        await doozer.PurgeAsync("/orleans-stream");
    }

    public async Task RegisterAsync(string address)
    {
        profile.State.Text = address;
        await profile.WriteStateAsync();
        await this.RegisterOrUpdateReminder("renew", TimeSpan.FromDays(1), TimeSpan.FromDays(1));
    }

    public async Task EraseAsync()
    {
        foreach (var reminder in await this.GetReminders())
        {
            await this.UnregisterReminder(reminder);
        }

        await profile.ClearStateAsync();
        await this.PurgeGrainAsync();
    }

    public Task PurgeAsync() => this.PurgeGrainAsync();

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}
