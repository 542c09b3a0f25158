using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Steps one store's <see cref="Replica"/>: passes it the queued inputs and the time, lets <see cref="ReplicaDriver"/> order the
/// effects, and publishes the new state. A step runs on the thread that delivers an input; see <see cref="Stepper{TInput}"/>.
/// </summary>
internal sealed class ReplicaRunner : IAsyncDisposable
{
    private const int InputsPerStep = 512;

    // A shorter pause is safe, because an operator cannot replace a cluster in that time.
    private const long LongPauseMs = 5_000;
    private readonly ReplicaHost _host;
    private readonly ReplicaServices _services;
    private readonly Replica _replica;
    private readonly ReplicaPublisher _publisher;
    private readonly Stepper<StoreInput> _stepper;
    private readonly EffectExecutor _effects;
    private readonly ReplicaDriver _driver;
    private readonly ReplicaClock _clock;
    private readonly Task _stopped;
    private long _lastStepMs;
    private bool _mayHavePaused;

    public ReplicaRunner(ReplicaHost host, ReplicaServices services, LoadedReplica loaded, ReplicaPublisher publisher)
    {
        _host = host;
        _services = services;
        _replica = loaded.Replica;
        _publisher = publisher;

        // The new clock cannot show a pause that began before the load.
        _mayHavePaused = loaded.IsRestart;
        _stepper = new(StepAsync);
        _clock = new(services.Time, () => Post(TickInput.Instance), services.Ticks) { Origin = loaded.Timestamp };
        _effects = new(host, this, services, _replica, _clock);
        _driver = new(host.Self, _replica, _effects);
        Snapshots = new(host, this, services);
        _stopped = AbandonAfterLastStepAsync();
    }

    public SnapshotTransfer Snapshots { get; }

    /// <summary>Starts taking inputs.</summary>
    public void Start() => _stepper.Start();

    /// <summary>Starts the ticks, which drive elections, heartbeats and retries.</summary>
    public void StartClock() => _clock.SetNextTick(0);

    /// <summary>Ticks now instead of at the next due time.</summary>
    public void Tick() => _clock.Tick();

    /// <summary>Queues inputs together, and steps the replica on this thread unless a step is running.</summary>
    public void Post(params ReadOnlySpan<StoreInput> inputs)
    {
        if (!_stepper.Post(inputs))
        {
            foreach (var input in inputs)
            {
                input.Abandon();
            }
        }
    }

    /// <summary>Queues an input without stepping the replica on this thread.</summary>
    public void Schedule(StoreInput input)
    {
        if (!_stepper.Schedule(input))
        {
            input.Abandon();
        }
    }

    /// <summary>Rejects further inputs, and fails the callers that still wait after the last step.</summary>
    public void Close() => _stepper.Close();

    /// <summary>Completes after the last step and transfer.</summary>
    public async ValueTask DisposeAsync()
    {
        _clock.Dispose();
        Close();
        await _stopped;
        await _effects.DisposeAsync();
        await Snapshots.DisposeAsync();
    }

    private async Task StepAsync()
    {
        try
        {
            // Nodes that were paused together still form a majority. If the operator has replaced their cluster in the
            // meantime, every write that they acknowledge is lost. The clock is read once, so that no pause can fall between two
            // measured intervals.
            var previousMs = _lastStepMs;
            _lastStepMs = _clock.NowMs;
            var wasPaused = _mayHavePaused || _lastStepMs - previousMs > LongPauseMs;
            _mayHavePaused = false;
            if (wasPaused && _host.Failure is null && _services.ResumeCheck is { } check)
            {
                if (!await check.MayResumeAsync())
                {
                    _host.Stop(new DoozerUnavailableException("it was paused, and the other nodes continued without it"));
                }

                _lastStepMs = _clock.NowMs;
            }

            Step();
        }
        catch (Exception exception)
        {
            // As in a crash, the remaining effects of the step are lost. The effects so far do not depend on them
            // (ReplicaDriver).
            _host.Fault(exception);
        }

        if (_host.Failure is not null)
        {
            AbandonQueuedInputs();
        }
    }

    private void Step()
    {
        _replica.WallMs = _services.Time.GetUtcNow().ToUnixTimeMilliseconds();
        _replica.HasWatches = _host.HasWatches();
        for (var taken = 0; taken < InputsPerStep && _host.Failure is null && _stepper.TryTake(out var input); taken++)
        {
            Take(input, _clock.NowMs, _driver.Effects);
        }

        if (_host.Failure is null)
        {
            _driver.Finish(_clock.NowMs);

            // A waiting writer retries when the leader changes, so the results of this step must reach it first.
            _publisher.Publish(_replica);
        }
    }

    private void Take(StoreInput input, long nowMs, Effects effects)
    {
        _replica.Disk.Room = _services.Memory.Disk.RoomOf(_services.Journal.Space);
        switch (input)
        {
            case MessageInput message:
                Receive(message, nowMs, effects);
                break;
            case ProposeInput propose:
                _replica.Memory = _services.Memory.Files;
                _replica.Disk.Share = _host.DiskShare;
                propose.Submit(_replica, effects, _effects.AddWaiter);
                break;
            case LeaseInput leases:
                _replica.SubmitLeaseRequest(_effects.AddWaiter(leases), leases.Request, nowMs, effects);
                break;
            case ReadInput { Token: 0 } read:
                read.Close();
                read.Token = _effects.AddWaiter(read);
                _replica.Read(read.Token);
                break;
            case ReadInput timedOut:
                _effects.RemoveWaiter(timedOut.Token);
                _replica.CancelRead(timedOut.Token);
                break;
            case TickInput:
                _clock.TickTaken();
                _host.ProtocolTap.Expire();
                if (_replica.MayLimitVersions)
                {
                    // This visits every store, so an idle store does it only when it must.
                    _replica.Memory = _services.Memory.Files;
                    _replica.Disk.Share = _host.DiskShare;
                }

                _replica.MayLead = !_host.IsLeaving;
                _replica.Disk.IsFull = _services.Journal.IsFull;
                _replica.Disk.IsSuspended = _services.Journal.Suspension is not null;
                _replica.Disk.CommitMs = (long)_services.Journal.CommitTime.TotalMilliseconds;
                _replica.Disk.BacklogPercent = _services.Journal.BacklogPercent;
                _replica.Tick(nowMs, effects);
                _clock.SetNextTick(_replica.NextTickMs(nowMs) - nowMs);
                break;
            case ActionInput action:
                action.Run(_replica, nowMs, effects);
                break;
            default:
                throw new InvalidOperationException($"unknown input {input.GetType().Name}");
        }
    }

    private void Receive(MessageInput input, long nowMs, Effects effects)
    {
        input.ReleaseShare();
        var message = input.Message;
        if (input.Request is { } request)
        {
            _replica.Flow.OnReply(request, message, nowMs);
            message = _replica.WithoutOutdatedOffer(request, message);
        }

        _replica.Disk.BacklogPercent = _services.Journal.BacklogPercent;
        var reply = _replica.Receive(input.From, message, nowMs, effects);
        if (reply is not (InvalidMessage or Refused))
        {
            if (input.Message is Rejected)
            {
                _services.Metrics.RecordRejection();
            }

            if (_host.ProtocolTap.IsOn)
            {
                _host.ProtocolTap.Received(input.From, input.Message);
            }
        }

        _driver.Reply(reply, input.From, input.Caller);
    }

    private async Task AbandonAfterLastStepAsync()
    {
        try
        {
            await _stepper.Completion.ConfigureAwait(false);
        }
        finally
        {
            // The replica may have been the leader, and no longer learns of another.
            _publisher.ForgetLeader();
            AbandonQueuedInputs();
            _effects.AbandonWaiters();
        }
    }

    private void AbandonQueuedInputs()
    {
        while (_stepper.TryTake(out var input))
        {
            input.Abandon();
        }
    }
}
