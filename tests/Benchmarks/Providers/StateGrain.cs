using Orleans.Placement;

namespace Orleans.Doozer.Benchmarks.Providers;

internal interface IStateGrain : IGrainWithIntegerKey
{
    Task WriteAsync(bool deactivate = false);

    /// <summary>Fails unless this activation has read its state from the storage.</summary>
    Task RequireLoadedAsync();

    Task RemindAsync();
}

/// <summary>A grain with 1 kB of state and one reminder.</summary>
[PreferLocalPlacement]
internal sealed class StateGrain : Grain<Payload>, IStateGrain, IRemindable
{
    public const string Reminder = "daily";

    private static readonly string Text = Random.Shared.GetHexString(1000);
    private bool _hasWritten;

    public Task WriteAsync(bool deactivate)
    {
        if (deactivate)
        {
            DeactivateOnIdle();
        }

        _hasWritten = true;
        State.Text = Text;
        State.Writes++;
        return WriteStateAsync();
    }

    public Task RequireLoadedAsync() => !_hasWritten && State.Text == Text
        ? Task.CompletedTask
        : throw new InvalidOperationException("a grain did not load its state");

    public Task RemindAsync() => this.RegisterOrUpdateReminder(Reminder, TimeSpan.FromDays(1), TimeSpan.FromDays(1));

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}

[GenerateSerializer]
internal sealed class Payload
{
    [Id(0)]
    public string Text { get; set; } = "";

    [Id(1)]
    public int Writes { get; set; }
}
