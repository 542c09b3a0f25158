namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// Performs the work of the product's <see cref="QueueState"/> with the product's classes for the store. After a crash, its
/// requests and calls in flight still run, and so arrive late.
/// </summary>
internal sealed class ChainReader(ChainWorld world, int queue)
{
    private static readonly StreamKeys Keys = new(Encrypts: false, ChainWorld.Codec);

    private readonly QueueState _state = new(StreamWorld.Policy, Batches.Decoder);
    private readonly FailedFiles _failed = new(world.Client, Batches.Files, Keys, Batches.Decoder);
    private readonly HandledList _handled = new(world.Client, Batches.Files, Keys);
    private readonly List<(PendingBatch Batch, GrainId Grain)> _answered = [];
    private Revision _readAt;
    private bool _isReading;

    public bool HasCrashed { get; set; }

    public bool IsBusy => _state.IsBusy;

    public void Sweep()
    {
        _state.Sweep(world.Now);
        if (!_isReading && (world.Store.View.Revision > _readAt || world.Now >= _state.RescanAt))
        {
            _isReading = true;
            Start(ReadAsync, _state.OnReadFailed);
        }

        StartDueWork();
    }

    private void StartDueWork()
    {
        while (!HasCrashed && _state.TakeDue(world.Now) is { } work)
        {
            switch (work)
            {
                case Lookup lookup:
                    Start(() => LookUpAsync(lookup), () => _state.OnLookupFailed(lookup, world.Now));
                    break;
                case Call call:
                    Start(() => CallAsync(call), () => _state.OnAnswered(call, Answer.Postponed, world.Now));
                    break;
                case Removal removal:
                    Start(() => RemoveAsync(removal), () => _state.OnRemovalFailed(removal));
                    break;
                case Blockage blockage:
                    Start(() => RecordAsync(blockage), () => _state.OnWritten(blockage, hasSucceeded: false));
                    break;
            }
        }
    }

    private void Start(Func<Task> work, Action onFailed) => world.Start(async () =>
    {
        try
        {
            await work();
        }
        catch (DoozerException)
        {
            onFailed();
        }

        StartDueWork();
    });

    private async Task ReadAsync()
    {
        try
        {
            var request = _state.BeginRead(world.Now);
            var page = await world.Client.ReadPageAsync($"{Batches.Files.QueueOf(queue)}/*", request.After, 40, request.Read);
            _state.OnPage(page, world.Now);
            _readAt = page.HasMore ? default : page.Revision;
        }
        finally
        {
            _isReading = false;
        }
    }

    private async Task LookUpAsync(Lookup lookup)
    {
        await world.StepAsync();
        _state.OnFound(lookup, world.Application.Find(lookup.Stream));
    }

    private async Task CallAsync(Call call)
    {
        var pending = call.Lane.First!;
        var answer = await DeliverAsync(call);
        if (answer.Kind == AnswerKind.Handled)
        {
            _answered.Add((pending, call.Subscription.Subscriber));
        }

        _state.OnAnswered(call, answer, world.Now);
    }

    private async Task<Answer> DeliverAsync(Call call)
    {
        var batch = call.Content;
        if (batch is null)
        {
            if (await world.Client.GetAsync(call.Path) is not { } file)
            {
                return Answer.Missing;
            }

            Assert.True(Batches.Decoder.TryRead(file, out batch, out _));
        }

        var grain = call.Subscription.Subscriber;
        if (world.Bug != ChainBug.ListIsIgnored && HandledList.MayExist(batch)
            && await _handled.FindAnswerAsync(batch, grain, default) is { } listed)
        {
            return listed;
        }

        return await world.Application.ReceiveAsync(grain, batch);
    }

    private async Task RemoveAsync(Removal removal)
    {
        if (removal is not Move move)
        {
            _state.OnRemoved(removal, (await world.Client.CommitAsync(((Deletion)removal).Transaction)).Revision);
            return;
        }

        Assert.False(
            move.Failures.Any(failure => failure.Reason.Contains("full", StringComparison.Ordinal)),
            "a batch fails for lack of room");
        var revision = await _failed.MoveAsync(move, default);
        if (revision is { } moved)
        {
            world.OnMoved(move.Path, moved, _answered.Where(each => each.Batch == move.Batch).Select(each => each.Grain));
        }

        _state.OnRemoved(move, revision);
    }

    private async Task RecordAsync(Blockage blockage)
    {
        await _failed.RecordAsync(blockage, default);
        _state.OnWritten(blockage, hasSucceeded: true);
    }
}
