namespace Orleans.Doozer.Streaming;

/// <summary>A subscription of one stream, as a lookup has found it.</summary>
/// <param name="Id">Orleans' ID of the subscription.</param>
/// <param name="Subscriber">The grain or client. It has only a type if the subscription has an obstacle.</param>
/// <param name="IsImplicit">Whether the subscription follows from the subscriber's class.</param>
internal sealed record Subscription(Guid Id, GrainId Subscriber, bool IsImplicit)
{
    public string? FilterData { get; init; }

    /// <summary>Gets the answer that stands for every call, if the subscriber cannot be called.</summary>
    public Answer? Obstacle { get; init; }

    /// <summary>Gets what identifies the subscription. An implicit one has no ID while its class is not running.</summary>
    public (Guid Id, GrainType Class) Key => IsImplicit ? (Guid.Empty, Subscriber.Type) : (Id, default);

    /// <summary>Gets the subscriber's name in logs and records.</summary>
    public string Name => Obstacle is null ? Subscriber.ToString() : $"{Subscriber.Type}";

    public static Subscription Obstructed(GrainType type, Answer obstacle) =>
        new(Guid.Empty, new(type, default), IsImplicit: true) { Obstacle = obstacle };
}
