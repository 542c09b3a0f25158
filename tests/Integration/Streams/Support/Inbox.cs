using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming.Tests;

internal sealed record Delivery(string Subscriber, int Number, StreamSequenceToken Token, object? Context);

/// <summary>Records what the subscribers of one application receive, and lets a test make them fail or hang.</summary>
internal sealed class Inbox
{
    public const string ContextKey = "customer";

    public ConcurrentQueue<Delivery> Deliveries { get; } = [];

    /// <summary>Gets the subscribers that were notified of a failed attempt, once for each attempt.</summary>
    public ConcurrentQueue<string> Errors { get; } = [];

    /// <summary>Gets the value of <see cref="ContextKey"/> in each of those notifications.</summary>
    public ConcurrentQueue<object?> ErrorContexts { get; } = [];

    /// <summary>Gets the grains that have published, and wait for the <see cref="Gate"/>.</summary>
    public ConcurrentQueue<string> Published { get; } = [];

    public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets or sets a subscriber's work for an event. The event counts as delivered if that succeeds.</summary>
    public Func<string, int, Task> Work { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>Gets or sets what an implicit subscriber does when it activates.</summary>
    public Func<Task> Activate { get; set; } = () => Task.CompletedTask;

    /// <summary>Gets or sets whether an explicit subscriber resumes its subscriptions when it activates.</summary>
    public bool Resumes { get; set; } = true;

    public static Inbox Of(IServiceProvider services) => services.GetRequiredService<Inbox>();

    public IAsyncObserver<Numbered> ObserverOf(string subscriber) => new Observer(this, subscriber);

    /// <summary>Waits for a number of distinct events, and requires exactly these first deliveries in this order.</summary>
    public async Task ExpectAsync(string subscriber, params IEnumerable<int> numbers)
    {
        await Wait.UntilAsync(() => !numbers.Except(FirstDeliveries()).Any(), $"{subscriber} has received its events");
        Assert.Equal(numbers, FirstDeliveries());

        IEnumerable<int> FirstDeliveries() =>
            Deliveries.Where(each => each.Subscriber == subscriber).Select(each => each.Number).Distinct();
    }

    private sealed class Observer(Inbox inbox, string subscriber) : IAsyncObserver<Numbered>
    {
        public async Task OnNextAsync(Numbered item, StreamSequenceToken? token = null)
        {
            await inbox.Work(subscriber, item.Number);
            inbox.Deliveries.Enqueue(new(subscriber, item.Number, token!, RequestContext.Get(ContextKey)));
        }

        public Task OnErrorAsync(Exception ex)
        {
            inbox.ErrorContexts.Enqueue(RequestContext.Get(ContextKey));
            inbox.Errors.Enqueue(subscriber);
            return Task.CompletedTask;
        }
    }
}
