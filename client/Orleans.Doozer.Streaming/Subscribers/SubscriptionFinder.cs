using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Streams;

#pragma warning disable CA2007 // A reader's calls must continue on its agent's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>Finds the explicit and implicit subscriptions of a stream. That writes nothing for the stream.</summary>
internal sealed class SubscriptionFinder
{
    private readonly StreamStore _store;
    private readonly OrleansInternals _orleans;
    private readonly IGrainFactory _grains;
    private readonly IStreamPubSub _implicitPubSub;
    private readonly ImplicitSubscribers? _implicit;
    private readonly bool _hasExplicit;

    public SubscriptionFinder(IServiceProvider services, StreamStore store)
    {
        _store = store;
        _orleans = services.GetRequiredService<OrleansInternals>();
        _grains = services.GetRequiredService<IGrainFactory>();
        _implicitPubSub = _orleans.GetPubSub(services, StreamPubSubType.ImplicitOnly);
        var type = services.GetOptionsByName<StreamPubSubOptions>(store.Provider).PubSubType;
        _hasExplicit = type != StreamPubSubType.ImplicitOnly;
        if (type != StreamPubSubType.ExplicitGrainBasedOnly)
        {
            _implicit = new(services, store);
        }
    }

    /// <summary>Gets whether the provider has explicit subscriptions at all.</summary>
    public bool HasExplicit => _hasExplicit;

    /// <summary>Returns the classes that subscribe implicitly, whether or not they are running.</summary>
    public Task<ImplicitSubscriber[]> ListImplicitAsync() => _implicit?.GetAsync() ?? Task.FromResult<ImplicitSubscriber[]>([]);

    /// <summary>Records the implicit subscribers of the active silos, unless that was done a moment ago.</summary>
    public Task RecordImplicitSubscribersAsync() => _implicit?.GetAsync() ?? Task.CompletedTask;

    /// <summary>Returns all subscriptions. A callback gets the implicit ones before the others are read.</summary>
    public async Task<List<Subscription>> FindAsync(
        Lookup lookup, SubscribedNamespaces namespaces, Action<List<Subscription>> onImplicit)
    {
        var id = lookup.Stream;
        var stream = new QualifiedStreamId(_store.Provider, id);
        var startedAt = _store.Time.GetTimestamp();
        var space = id.GetNamespace() ?? "";
        var classes = string.IsNullOrWhiteSpace(space) ? null : _implicit;
        var found = new List<Subscription>();
        if (classes is not null)
        {
            AddImplicit(found, stream, (await classes.GetAsync()).Where(each => each.Matches(space, _store.Files) == true));
        }

        if (_hasExplicit && found.Count > 0)
        {
            onImplicit(found);
        }

        if (_hasExplicit && await namespaces.MayHaveSubscriptionsAsync(id, lookup.Revision))
        {
            using var scope = UnsampledScope.Start();
            foreach (var each in await _orleans.GetConsumersAsync(_grains, stream))
            {
                found.Add(new(each.SubscriptionId.Guid, each.Consumer, IsImplicit: false) { FilterData = each.FilterData });
            }
        }

        if (classes is not null && found.Count == 0)
        {
            // The events would be dropped. A silo that has just joined may have recorded a class, and a pattern that cannot be
            // evaluated may match.
            var latest = await classes.GetAsync(notBefore: startedAt);
            AddImplicit(found, stream, latest.Where(each => each.Matches(space, _store.Files) != false));
        }

        return found;
    }

    private void AddImplicit(List<Subscription> found, QualifiedStreamId stream, IEnumerable<ImplicitSubscriber> subscribers)
    {
        foreach (var subscriber in subscribers)
        {
            if (!found.Exists(each => each.IsImplicit && each.Subscriber.Type == subscriber.Class))
            {
                found.Add(Address(subscriber, stream));
            }
        }
    }

    private Subscription Address(ImplicitSubscriber subscriber, QualifiedStreamId stream)
    {
        if (subscriber.KeyOf is null)
        {
            return Subscription.Obstructed(subscriber.Class, new(
                AnswerKind.Absent,
                $"no active silo has this implicit subscriber; deploy its class, or if it is retired, delete {subscriber.Path}"));
        }

        if (!subscriber.IsRolledOut(stream.StreamId.GetNamespace()!, _store.Files))
        {
            return Subscription.Obstructed(subscriber.Class, new(
                AnswerKind.Absent,
                "some silos have a version of this implicit subscriber without the stream's namespace; finish the deployment"));
        }

        GrainId grain;
        try
        {
            grain = GrainId.Create(subscriber.Class, subscriber.KeyOf(stream.StreamId));
        }
        catch (Exception exception) when (exception is ArgumentException or FormatException or OverflowException)
        {
            return Subscription.Obstructed(subscriber.Class, new(
                AnswerKind.Rejected,
                $"the stream's key does not fit the subscriber's key ({exception.Message}); publish with a key of that type"));
        }

        return new(_implicitPubSub.CreateSubscriptionId(stream, grain).Guid, grain, IsImplicit: true);
    }
}
