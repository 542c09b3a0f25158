using static Orleans.Doozer.Streaming.Tests.Batches;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A lookup reports the implicit subscriptions before it has read the explicit ones.</summary>
public sealed class ImplicitLookupTests
{
    private static readonly Subscription Implicit = new(Guid.Empty, GrainId.Create("class", "key"), IsImplicit: true);
    private static readonly Subscription Explicit = new(Guid.AllBitsSet, GrainId.Create("other", "key"), IsImplicit: false);

    private readonly QueueState _state = new(new(MaxAttempts: 2, TimeSpan.FromMinutes(1), RetryPolicy.DefaultBackoff), Decoder);
    private TimeSpan _now;

    public ImplicitLookupTests()
    {
        _state.BeginRead(_now);
        _state.OnPage(new([File(1, Stream(0))], new(1), HasMore: false), _now);
    }

    [Fact]
    public void Batch_ImplicitSubscriberHasHandledIt_StaysForTheExplicitOne()
    {
        var lookup = Take<Lookup>();
        _state.OnFoundImplicit(lookup, [Implicit]);
        Handle(Implicit);
        Assert.Empty(Sweep());

        _state.OnFound(lookup, [Implicit, Explicit]);
        Handle(Explicit);

        Take<Deletion>();
    }

    [Fact]
    public void Lookup_HasFailed_CallsNoSubscriberUntilItSucceeds()
    {
        _state.OnLookupFailed(Take<Lookup>(), _now);
        var repeated = Take<Lookup>();

        _state.OnFoundImplicit(repeated, [Implicit]);
        Assert.Empty(Sweep());

        _state.OnFound(repeated, [Implicit]);
        Handle(Implicit);
    }

    private void Handle(Subscription subscription)
    {
        var call = Take<Call>();
        Assert.Equal(subscription, call.Subscription);
        _state.OnAnswered(call, Answer.Handled, _now);
    }

    private T Take<T>() => Assert.IsType<T>(Assert.Single(Sweep()));

    private List<Work> Sweep()
    {
        _now += TimeSpan.FromSeconds(1);
        _state.Sweep(_now);
        var due = new List<Work>();
        while (_state.TakeDue(_now) is { } work)
        {
            due.Add(work);
        }

        return due;
    }
}
