using System.Buffers.Binary;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// The publishers and the handlers of a <see cref="ChainGraph"/>. An event is an array that starts with its number.
/// </summary>
internal sealed class ChainApplication(ChainWorld world, ChainGraph graph)
{
    public const int Queues = 2;

    private readonly Dictionary<string, Role> _roles = graph.Roles.SelectMany(roles => roles).ToDictionary(role => role.Name);
    private int _events;

    /// <summary>Gets or sets the subscriber that throws, like one whose mail server is down.</summary>
    public Role? Broken { get; set; }

    public IReadOnlyCollection<Role> Roles => _roles.Values;

    public static int StageOf(StreamId stream) => stream.GetNamespace()![0] - '0';

    public static IEnumerable<int> NumbersOf(DoozerStreamBatch batch) =>
        batch.ReadEvents().Select(item => BinaryPrimitives.ReadInt32LittleEndian((byte[])item!));

    public List<Subscription> Find(StreamId stream) =>
    [
        .. graph.Roles[StageOf(stream)].Select(role => new Subscription(
            Guid.Empty, GrainId.Create(role.Name, role.IsHot ? "hot" : stream.GetKeyAsString()), IsImplicit: true)),
    ];

    /// <summary>Publishes one batch, and returns false if the store has no room for it.</summary>
    public async Task<bool> TryPublishAsync()
    {
        try
        {
            await world.Client.CommitAsync(new([], [CreateAppend(graph.Sources[world.Random.Next(graph.Sources.Length)])], []));
            return true;
        }
        catch (DoozerException exception)
        {
            return exception.Code != DoozerErrorCode.LimitExceeded;
        }
    }

    public async Task<Answer> ReceiveAsync(GrainId grain, DoozerStreamBatch batch)
    {
        var role = _roles[grain.Type.ToString()!];
        world.OnCalled(grain, batch);
        try
        {
            foreach (var (index, number) in NumbersOf(batch).Index())
            {
                for (var steps = world.Random.Next((2 * role.Slowness) + 1); steps >= 0; steps--)
                {
                    await world.StepAsync();
                }

                if (role == Broken || world.Happens(world.FailedHandlers))
                {
                    throw new InvalidOperationException("The handler has a bug.");
                }

                var item = new QueuedEvent(batch.Path!, new(batch.FileRevision), index);
                await (role.IsOnce ? ApplyOnceAsync(role, item, number) : RelayAsync(role, item, number));
            }

            return world.Happens(world.LostRequests) ? Answer.Of(new TimeoutException()) : Answer.Handled;
        }
        catch (Exception exception) when (exception is DoozerException or InvalidOperationException)
        {
            return Answer.Of(new OrleansException($"The handler failed: {exception.Message}", exception));
        }
    }

    private async Task ApplyOnceAsync(Role role, QueuedEvent item, int number)
    {
        var path = AppliedMarks.PathOf(Batches.Files, item.Batch, role.StatePath);
        var queued = world.Client.StatAsync(item.Batch);
        var marks = world.Client.GetAsync(path);
        await Task.WhenAll(queued, marks);
        if (AppliedMarks.Decide(item, (await queued).Revision, path, await marks, ChainWorld.Codec) is not { } mark)
        {
            return;
        }

        var state = new DoozerWrite(WriteKind.Set, role.StatePath, BitConverter.GetBytes(number));
        var result =
            await world.Client.CommitAsync(new(mark.Conditions, [.. role.Outputs.Select(CreateAppend), mark.Write, state], []));
        if (!result.Succeeded)
        {
            throw new InvalidOperationException("The commit's condition is false.");
        }
    }

    private async Task RelayAsync(Role role, QueuedEvent item, int number)
    {
        var cause = world.Bug == ChainBug.HandlerCountsAsPublisher ? null : item.Batch;
        foreach (var output in role.Outputs)
        {
            await HandlerRoom.CommitAsync(world.Client, new([], [CreateAppend(output)], []), cause, default);
        }

        world.OnReceived(role, number);
    }

    private DoozerWrite CreateAppend(Shape shape)
    {
        // The header and the framing of the events take the rest of the shape's size.
        const int FramingBytes = 40;
        var key = world.Random.Next(graph.Keys[shape.Stage]);
        var events = new List<object>();
        for (var index = 0; index < shape.Events; index++)
        {
            var item = new byte[shape.Bytes - FramingBytes];
            _events++;
            BinaryPrimitives.WriteInt32LittleEndian(item, _events);
            events.Add(item);
        }

        var file = BatchFile.Write(StreamId.Create($"{shape.Stage}", $"{key}"), events, null, Batches.Serializer);
        return new(WriteKind.Append, Batches.Files.QueueOf((shape.Stage + key) % Queues), file);
    }
}
