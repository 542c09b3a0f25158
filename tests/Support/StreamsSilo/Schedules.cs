namespace StreamsSilo;

internal interface IScheduleGrain : IGrainWithStringKey
{
    /// <summary>Publishes an event for later, to the implicit subscriber with this grain's key.</summary>
    Task ScheduleAsync(long number, TimeSpan delay);
}

internal sealed class ScheduleGrain : PublishingGrain<List<long>>, IScheduleGrain
{
    public Task ScheduleAsync(long number, TimeSpan delay) => WriteStateAsync(commit =>
    {
        State.Add(number);
        commit.Publish(Inbox.StreamOf(this, "implicit"), new Order(number), delay);
    });
}
