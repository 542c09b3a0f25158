using Microsoft.Extensions.Logging;
using Orleans.Streams;

namespace Newspaper;

public interface IPress : IGrainWithStringKey
{
    Task PrintEveryAsync(TimeSpan period);
}

/// <summary>Prints an issue whenever its reminder is due.</summary>
public sealed class Press : Grain, IPress, IRemindable
{
    public Task PrintEveryAsync(TimeSpan period) => this.RegisterOrUpdateReminder("print", dueTime: TimeSpan.Zero, period);

    public Task ReceiveReminder(string reminderName, TickStatus status) =>
        this.GetStreamProvider("news").GetStream<DateTime>(this.GetPrimaryKeyString(), "").OnNextAsync(status.CurrentTickTime);
}

public interface IReader : IGrainWithStringKey
{
    Task SubscribeAsync(string paper);
}

[GenerateSerializer]
public sealed class Shelf
{
    [Id(0)]
    public string Paper { get; set; } = "";

    [Id(1)]
    public int Issues { get; set; }
}

/// <summary>Receives and counts the issues of a newspaper.</summary>
public sealed partial class Reader([PersistentState("shelf", "readers")] IPersistentState<Shelf> shelf, ILogger<Reader> log)
    : Grain, IReader, IAsyncObserver<DateTime>
{
    private IAsyncStream<DateTime> Paper => this.GetStreamProvider("news").GetStream<DateTime>(shelf.State.Paper, "");

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        // A subscription outlives activations and silos, so each activation must resume it.
        foreach (var subscription in shelf.RecordExists ? await Paper.GetAllSubscriptionHandles() : [])
        {
            await subscription.ResumeAsync(this);
        }
    }

    public async Task SubscribeAsync(string paper)
    {
        if (!shelf.RecordExists)
        {
            shelf.State.Paper = paper;
            await Paper.SubscribeAsync(this);
            await shelf.WriteStateAsync();
        }
    }

    public async Task OnNextAsync(DateTime item, StreamSequenceToken? token = null)
    {
        shelf.State.Issues++;
        await shelf.WriteStateAsync();
        LogRead(this.GetPrimaryKeyString(), shelf.State.Issues, item);
    }

    public Task OnErrorAsync(Exception ex) => Task.CompletedTask;

    [LoggerMessage(1, LogLevel.Information, "{Reader} has read {Issues} issues. The last one is of {Time:T}.")]
    private partial void LogRead(string reader, int issues, DateTime time);
}
