using Orleans.Streams;

namespace Orders;

[GenerateSerializer, Alias("review")]
public sealed record Review([property: Id(0)] int Stars);

public interface IReviewGrain : IGrainWithGuidKey
{
    Task SubmitAsync(string shop, int stars);
}

public interface IRatingGrain : IGrainWithStringKey
{
    Task<int> TotalAsync();
}

/// <summary>Saves one review and publishes it. A crash leaves both or neither.</summary>
public sealed class ReviewGrain([PersistentState("review")] IPersistentState<Review> review) : Grain, IReviewGrain
{
    public Task SubmitAsync(string shop, int stars) => review.WriteStateAsync(commit =>
    {
        review.State = new Review(stars);
        commit.Publish(this.GetStreamProvider("events").GetStream<Review>("reviews", shop), review.State);
    });
}

/// <summary>Adds up a shop's stars. Orleans activates it for the events of the stream with its key.</summary>
[ImplicitStreamSubscription("reviews")]
public sealed class RatingGrain : PublishingGrain<int>, IRatingGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        this.GetStreamProvider("events").GetStream<Review>("reviews", this.GetPrimaryKeyString()).SubscribeAsync(ReceiveAsync);

    public Task<int> TotalAsync() => Task.FromResult(State);

    // An event can arrive again after a crash, but the callback's change is saved only once.
    private Task ReceiveAsync(Review review, StreamSequenceToken? token) =>
        WriteStateOnceAsync(token, _ => State += review.Stars);
}
