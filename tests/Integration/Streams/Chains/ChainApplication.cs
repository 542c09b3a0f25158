using System.Buffers.Binary;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// The publishers and the handlers of a <see cref="ChainGraph"/>. An event is an array that starts with its number.
/// </summary>
internal sealed class ChainApplication(ChainWorld world, ChainGraph graph)
{
    public const int Queues = 2;

    private readonly Dictionary<string, Role> _roles = graph.Roles.SelectMany(roles => roles).ToDictionary(role => role.Name);
    private readonly ChainTimeouts _timeouts = new(world);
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
            var source = graph.Sources[world.Random.Next(graph.Sources.Length)];
            using var draft = new WriteDraft();
            await AddCommittedAsync(draft, source with { IsNamed = world.Random.Next(2) == 0 });
            await world.Client.CommitAsync(draft.ToTransaction());
            return true;
        }
        catch (DoozerException exception)
        {
            return exception.Code != DoozerErrorCode.LimitExceeded;
        }
    }

    /// <summary>Cancels a timeout, or clears a state with all of its timeouts.</summary>
    public async Task CancelAsync()
    {
        using var draft = new WriteDraft();
        await (world.Random.Next(4) == 0 ? _timeouts.ClearAsync(draft) : _timeouts.CancelAsync(draft));
        await world.Client.CommitAsync(draft.ToTransaction());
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

        using var draft = new WriteDraft();
        Array.ForEach(mark.Conditions, draft.Require);
        draft.AddStorageWrite(new(WriteKind.Set, role.StatePath, BitConverter.GetBytes(number)));
        foreach (var output in role.Outputs)
        {
            await AddCommittedAsync(draft, output);
        }

        draft.AddStreamWrite(mark.Write);
        var result = await world.Client.CommitAsync(draft.ToTransaction());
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
            var publication = new DoozerTransaction([], [CreateAppend(output, due: null)], []);
            await (cause is null
                ? world.Client.CommitAsync(publication)
                : HandlerRoom.PublishAsync(world.Client, publication, cause, refusal: null));
        }

        world.OnReceived(role, number);
    }

    // Only a commit can schedule its events.
    private async Task AddCommittedAsync(WriteDraft draft, Shape shape)
    {
        var due = world.DrawDue();
        var append = CreateAppend(shape, due);
        if (shape.IsNamed && due is not null)
        {
            await _timeouts.ScheduleAsync(draft, append);
        }
        else
        {
            draft.AddStreamWrite(append);
        }
    }

    private DoozerWrite CreateAppend(Shape shape, DateTimeOffset? due)
    {
        // The header, the framing of the events and a delayed batch's longer path take the rest of the shape's size.
        var framingBytes = due is null ? 40 : 65;
        var key = world.Random.Next(graph.Keys[shape.Stage]);
        var events = new List<object>();
        for (var index = 0; index < shape.Events; index++)
        {
            var item = new byte[shape.Bytes - framingBytes];
            _events++;
            BinaryPrimitives.WriteInt32LittleEndian(item, _events);
            events.Add(item);
        }

        var file = BatchFile.Write(StreamId.Create($"{shape.Stage}", $"{key}"), events, null, Batches.Serializer);
        var queue = (shape.Stage + key) % Queues;
        var files = Batches.Files;
        var directory = due is { } time ? DelayedBatches.DirectoryOf(files.Root, queue, time) : files.QueueOf(queue);
        return new(WriteKind.Append, directory, file);
    }
}
