using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Providers.Streams.Common;
using Orleans.Storage;
using Orleans.Streams;

#pragma warning disable CA2007 // A reader's calls must continue on its agent's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Holds every nonpublic name of Orleans that this package uses. The constructor resolves all of them, so that a silo does not
/// start on a version of Orleans that lacks one.
/// </summary>
internal sealed class OrleansInternals
{
    /// <summary>The grain type that keeps a stream's explicit subscriptions. Its key is <c>PROVIDER/NAMESPACE/KEY</c>.</summary>
    public const string RendezvousGrain = "pubsubrendezvous";

    private static readonly GrainType SiloControlTarget = SystemTargetGrainId.CreateGrainType("silo-control");
    private static readonly object NoCancellation = CancellationToken.None;

    private readonly Type _consumer;
    private readonly MethodInvoker _deliverBatch;
    private readonly MethodInvoker _handshakeOf;
    private readonly MethodInvoker _errorInStream;
    private readonly Type _rendezvous;
    private readonly MethodInvoker _getConsumers;
    private readonly Type _runtime;
    private readonly MethodInvoker _pubSub;
    private readonly Type _siloControl;
    private readonly MethodInvoker _sendCommand;

    /// <exception cref="MissingMemberException">Orleans lacks a type or member.</exception>
    public OrleansInternals(Assembly streaming, Assembly core)
    {
        var handshake = FindType(streaming, "Orleans.Streams.StreamHandshakeToken");
        var answer = typeof(Task<>).MakeGenericType(handshake);
        _consumer = FindType(streaming, "Orleans.Streams.IStreamConsumerExtension");
        _deliverBatch = MethodInvoker.Create(FindMethod(
            _consumer, "DeliverBatch", answer,
            typeof(GuidId), typeof(QualifiedStreamId), typeof(IBatchContainer), handshake, typeof(CancellationToken)));
        _handshakeOf = MethodInvoker.Create(answer.GetProperty(nameof(Task<>.Result))!.GetMethod!);
        _errorInStream = MethodInvoker.Create(
            FindMethod(_consumer, "ErrorInStream", typeof(Task), typeof(GuidId), typeof(Exception), typeof(CancellationToken)));

        _rendezvous = FindType(streaming, "Orleans.Streams.IPubSubRendezvousGrain");
        _getConsumers = MethodInvoker.Create(FindMethod(
            _rendezvous, "DiagGetConsumers", typeof(Task<PubSubSubscriptionState[]>),
            typeof(QualifiedStreamId), typeof(CancellationToken)));

        _runtime = FindType(streaming, "Orleans.Streams.IStreamProviderRuntime");
        _pubSub = MethodInvoker.Create(FindMethod(_runtime, "PubSub", typeof(IStreamPubSub), typeof(StreamPubSubType)));

        _siloControl = FindType(core, "Orleans.ISiloControl");
        var sendCommand = FindMethod(
            _siloControl, "SendControlCommandToProvider", typeof(Task<object>),
            typeof(string), typeof(int), typeof(object), typeof(CancellationToken));
        _sendCommand = MethodInvoker.Create(sendCommand.MakeGenericMethod(typeof(PersistentStreamProvider)));
    }

    public static OrleansInternals Create() => new(typeof(IBatchContainer).Assembly, typeof(IManagementGrain).Assembly);

    /// <summary>Returns the batch that a call delivers, or null for another call.</summary>
    public static DoozerStreamBatch? FindBatch(IGrainCallContext context)
    {
        // Testing the interface first keeps other calls from boxing their arguments.
        var isDelivery = context.InterfaceMethod is { Name: "DeliverBatch" } method
            && method.DeclaringType?.Assembly == typeof(IBatchContainer).Assembly;
        return isDelivery ? context.Request.GetArgument(2) as DoozerStreamBatch : null;
    }

    /// <summary>Makes the next invocation of a call deliver another batch.</summary>
    public static void ReplaceBatch(IGrainCallContext delivery, DoozerStreamBatch batch) =>
        delivery.Request.SetArgument(2, batch);

    /// <summary>Returns the subscription to which a call delivers its batch.</summary>
    public static Guid SubscriptionOf(IGrainCallContext delivery) => ((GuidId)delivery.Request.GetArgument(0)!).Guid;

    /// <summary>Determines whether a silo has Orleans' streams at all. A <c>doozerd</c> node does not.</summary>
    public static bool HasStreams(GrainManifest silo) => silo.Grains.ContainsKey(GrainType.Create(RendezvousGrain));

    /// <summary>Returns the storage that Orleans chooses for a provider's subscriptions, if it is a Doozer storage.</summary>
    public static IDoozerGrainStorage? FindRecordStorage(IServiceProvider services, string provider)
    {
        var storage = services.GetKeyedService<IGrainStorage>(provider)
            ?? services.GetKeyedService<IGrainStorage>(ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME);
        return storage as IDoozerGrainStorage;
    }

    public IStreamPubSub GetPubSub(IServiceProvider services, StreamPubSubType type) =>
        (IStreamPubSub)_pubSub.Invoke(services.GetRequiredService(_runtime), type)!;

    /// <summary>Returns the explicit subscriptions of a stream. No public method returns their filter data.</summary>
    public Task<PubSubSubscriptionState[]> GetConsumersAsync(IGrainFactory grains, QualifiedStreamId stream) =>
        (Task<PubSubSubscriptionState[]>)_getConsumers.Invoke(
            grains.GetGrain(_rendezvous, stream.ToString()), stream, NoCancellation)!;

    /// <summary>Returns the interface that a reference to a subscriber needs. Resolving it is too slow for each call.</summary>
    public GrainInterfaceType GetConsumerInterface(IServiceProvider services) =>
        services.GetRequiredService<GrainInterfaceTypeResolver>().GetGrainInterfaceType(_consumer);

    /// <summary>Calls a subscriber with a batch.</summary>
    public async Task DeliverAsync(
        IAddressable consumer, Subscription subscription, QualifiedStreamId stream, IBatchContainer batch,
        CancellationToken cancellationToken)
    {
        var id = GuidId.GetGuidId(subscription.Id);

        // A subscriber with a start position returns a handshake instead of handling the batch, until a call repeats it.
        object? handshake = null;
        for (var calls = 0; calls < 3; calls++)
        {
            var call = (Task)_deliverBatch.Invoke(consumer, [id, stream, batch, handshake, cancellationToken])!;
            await call;
            handshake = _handshakeOf.Invoke(call);
            if (handshake is null)
            {
                return;
            }
        }

        throw new InvalidOperationException("The subscriber refuses the batch, because its start position keeps changing.");
    }

    /// <summary>Calls a subscriber's <c>OnErrorAsync</c>.</summary>
    public Task SendErrorAsync(IAddressable consumer, Subscription subscription, Exception error) =>
        (Task)_errorInStream.Invoke(consumer, GuidId.GetGuidId(subscription.Id), error, NoCancellation)!;

    /// <summary>Sends a command to the provider of one silo. The public method fails if any silo lacks the provider.</summary>
    public Task<object?> SendCommandAsync(IGrainFactory grains, SiloAddress silo, string provider, int command, object argument)
    {
        var control = grains.GetGrain(SystemTargetGrainId.Create(SiloControlTarget, silo).GrainId).AsReference(_siloControl);
        return (Task<object?>)_sendCommand.Invoke(control, provider, command, argument, NoCancellation)!;
    }

    private static Type FindType(Assembly assembly, string name) =>
        assembly.GetType(name) ?? throw new MissingMemberException($"Type '{name}' not found.");

    private static MethodInfo FindMethod(Type type, string name, Type result, params Type[] parameters)
    {
        var method = type.GetMethod(name, parameters);
        return method?.ReturnType == result ? method : throw new MissingMemberException(type.FullName, name);
    }
}
