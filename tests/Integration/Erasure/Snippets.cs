using System.Text;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming.Tests;

public interface IErasedCustomer : IGrainWithStringKey
{
    Task RegisterAsync(string address);

    Task SubscribeAndScheduleAsync(string text);

    Task EraseAsync();

    Task EraseInStepsAsync();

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

    public async Task SubscribeAndScheduleAsync(string text)
    {
        var stream = this.GetStreamProvider(StreamApplication.Provider).GetStream<Numbered>("orders", this.GetPrimaryKeyString());
        var item = new Numbered(0) { Body = Encoding.UTF8.GetBytes(text) };
        await stream.SubscribeAsync((_, _) => Task.CompletedTask);
        await profile.WriteStateAsync(commit =>
        {
            commit.Publish(stream, item, TimeSpan.FromDays(90));
            commit.Schedule("expiry", stream, item, TimeSpan.FromDays(90));
        });
    }

    public Task EraseAsync() => this.EraseGrainAsync(new() { DiscardEvents = true });

    /// <summary>
    /// Runs the first of the two steps that earlier manuals show. <see cref="PurgeEventsAsync"/> is the second.
    /// </summary>
    public async Task EraseInStepsAsync()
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
