using Orleans.Streams;

namespace Orders;

[GenerateSerializer]
public sealed record Review([property: Id(0)] int Stars);

public interface IReviewGrain : IGrainWithStringKey
{
    Task<int> LatestAsync();
}

/// <summary>Keeps the stars of a shop's latest review. Orleans activates it for the events of the stream with its key.</summary>
[ImplicitStreamSubscription("reviews")]
public sealed class ReviewGrain : Grain<int>, IReviewGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        this.GetStreamProvider("events").GetStream<Review>("reviews", this.GetPrimaryKeyString()).SubscribeAsync(ReceiveAsync);

    public Task<int> LatestAsync() => Task.FromResult(State);

    // An event can arrive more than once, so handling it again must be harmless.
    private Task ReceiveAsync(Review review, StreamSequenceToken? token)
    {
        State = review.Stars;
        return WriteStateAsync();
    }
}
