namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Creates the parts of a reader's state. A subscriber has two attempts of a minute.</summary>
internal static class Lanes
{
    public static RetryPolicy Policy { get; } = new(MaxAttempts: 2, At(60), repetition => At(10 * (repetition + 1)));

    public static Answer Error { get; } = Answer.Of(new InvalidOperationException("a bug"));

    public static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    public static PendingBatch Batch(long revision, TimeSpan readAt = default, int size = 0, int stream = 0)
    {
        var file = Batches.File(revision, Batches.Stream(stream), size);
        Assert.True(Batches.Decoder.TryRead(file, out var content, out _));
        return new(file, content, readAt);
    }

    public static Lane Create(int batches = 1, string subscriberClass = "class")
    {
        var lane = new Lane(Batches.Stream(0), new(Guid.Empty, GrainId.Create(subscriberClass, "key"), IsImplicit: true), Policy);
        for (var number = 1; number <= batches; number++)
        {
            lane.Add(Batch(number), number);
        }

        return lane;
    }

    public static Call CallOf(Lane lane) => new(lane, lane.Subscription, lane.First!.Path, lane.First.Content, lane.CallNumber)
    {
        Revision = lane.First.Revision,
        Followers = lane.ChooseFollowers(),
    };
}
