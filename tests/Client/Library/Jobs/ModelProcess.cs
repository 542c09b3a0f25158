namespace Orleans.Doozer.Client.Tests.Jobs;

/// <summary>
/// Models <c>JobService</c> and <c>JobClaim</c> in one process, in virtual time, with delayed and lost requests.
/// </summary>
internal sealed class ModelProcess
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(8);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Instant = TimeSpan.FromMilliseconds(1);
    private readonly ModelWorld _world;
    private readonly ModelStore _store;
    private readonly ModelJournal _journal;
    private readonly ModelClock _machine;
    private readonly StoreClock _clock;
    private readonly JobScheduler _board;
    private readonly Func<string, TimeSpan> _work;
    private readonly int _places;
    private int _delivered;
    private int _running;
    private int _rest;
    private bool _isBusy;
    private DateTimeOffset _frozenUntil;
    private DateTimeOffset _lastTrouble;

    public ModelProcess(
        ModelWorld world, ModelStore store, ModelJournal journal, IReadOnlyDictionary<string, JobPlan> plans, Func<string, TimeSpan> work, int places = 32)
    {
        (_world, _store, _journal, _work, _places) = (world, store, journal, work, places);
        _machine = new(world, TimeSpan.FromDays(world.Random.Next(-1, 2)), 1 + ((world.Random.NextDouble() - 0.5) / 2000));
        _clock = new(_ => throw new NotSupportedException(), _machine);
        _board = new(plans, world.Random);
        DeliverChanges(store.Log.Count);
    }

    public bool IsAlive { get; private set; } = true;

    public int Runs { get; private set; }

    public void Kill() => IsAlive = false;

    public void Freeze(TimeSpan time) => (_frozenUntil, _lastTrouble) = (_world.Now + time, _world.Now + time);

    /// <summary>
    /// Returns whether the process is dead, or was paused, was partitioned or lost a reply since the given time.
    /// </summary>
    public bool HadTroubleSince(DateTimeOffset time) => !IsAlive || _lastTrouble >= time;

    /// <summary>Schedules the in-order delivery of some of the store's changes.</summary>
    public void ScheduleDelivery()
    {
        var until = _store.Log.Count;
        _world.At((_store.IsUnreachable ? _store.UnreachableUntil : _world.Now) + _world.Draw(Latency), () => Do(() => DeliverChanges(until)));
    }

    private void DeliverChanges(int until)
    {
        for (; _delivered < until; _delivered++)
        {
            var (path, content, revision) = _store.Log[_delivered];
            if (content is null)
            {
                _board.ApplyDelete(path, revision);
            }
            else
            {
                _board.ApplyWrite(path, content, revision);
            }
        }

        Decide();
    }

    /// <summary>Runs the action, or defers it until a paused process resumes.</summary>
    private void Do(Action action)
    {
        if (IsAlive && _world.Now < _frozenUntil)
        {
            _world.At(_frozenUntil, () => Do(action));
        }
        else if (IsAlive)
        {
            action();
        }
    }

    /// <summary>Sends a request. A request without a reply may still have been applied.</summary>
    private void SendRequest<T>(Func<T> request, Action<T> answer, Action noAnswer)
    {
        var isLost = _store.LosesAnswers && _world.Random.Next(200) == 0;
        _world.After(_world.Draw(Latency), () =>
        {
            if (_store.IsUnreachable)
            {
                _lastTrouble = _store.UnreachableUntil;
                _world.After(RequestTimeout, () => Do(noAnswer));
                return;
            }

            var result = request();
            if (isLost)
            {
                _lastTrouble = _world.Now + RequestTimeout;
                _world.After(RequestTimeout, () => Do(noAnswer));
            }
            else
            {
                _world.After(_world.Draw(Latency), () => Do(() => answer(result)));
            }
        });
    }

    private void Decide()
    {
        if (_isBusy)
        {
            return;
        }

        _rest++;
        var now = _clock.Now;
        var step = _board.Next(now, _running < _places);
        if (_clock.IsTooOldFor(step))
        {
            Wait(() => _world.Now, _clock.Set);
            return;
        }

        switch (step)
        {
            case JobStep.Save save:
                _board.RecordRejection(save.Name, now);
                Wait(() => _journal.Save(save, now), revision => Saved(save, revision));
                break;
            case JobStep.Run run:
                _board.RecordRejection(run.Name, now);
                var sent = _world.Now;
                Wait(() => _journal.Claim(run, this), claim => Begin(run, claim, sent));
                break;
            case JobStep.Wait { Until: { } until }:
                var number = _rest;
                var time = _machine.Real(until - now);
                _world.After(time > Instant ? time : Instant, () => Do(() => Wake(number)));
                break;
        }
    }

    private void Wake(int rest)
    {
        if (rest == _rest)
        {
            Decide();
        }
    }

    private void Wait<T>(Func<T> request, Action<T> answer)
    {
        _isBusy = true;
        SendRequest(request, result => Go(() => answer(result)), () => Go(() => { }));

        void Go(Action then)
        {
            _isBusy = false;
            then();
            Decide();
        }
    }

    private void Saved(JobStep.Save step, long? revision)
    {
        if (revision is { } written)
        {
            _board.RecordSave(step, written, _clock.Now);
        }
    }

    private void Wrote(string name, long? revision)
    {
        if (revision is { } written)
        {
            _board.RecordWrite(name, written, _clock.Now);
        }
    }

    private void Begin(JobStep.Run step, (long Revision, int Lease)? claim, DateTimeOffset sent)
    {
        if (claim is not var (revision, lease))
        {
            return;
        }

        Wrote(step.Name, revision);
        _running++;
        Runs++;
        var run = new Run(step.Name, step.State, revision, lease) { Confirmed = sent };
        Renew(run);
        _world.After(_work(step.Name), () => Do(() => End(run)));
    }

    private void Renew(Run run)
    {
        _world.After(ModelStore.LeaseTime / 4, () => Do(() =>
        {
            if (run.IsOver)
            {
                return;
            }

            var sent = _world.Now;
            SendRequest(() => _store.RenewLease(run.Lease), isThere => run.Confirmed = isThere ? sent : default, () => { });
            Renew(run);
        }));
        var confirmed = run.Confirmed;
        _world.After((ModelStore.LeaseTime * 0.8) - (_world.Now - confirmed), () => Do(() => Look(run)));
    }

    private void Look(Run run)
    {
        if (!run.IsOver && _world.Now - run.Confirmed >= ModelStore.LeaseTime * 0.8)
        {
            Leave(run);
        }
    }

    private void End(Run run)
    {
        if (run.IsOver)
        {
            return;
        }

        var end = new JobEnd(run.State.Turn!, default, _clock.Now, "", null);
        SendRequest(
            () => _journal.End(run.Name, run.Lease, run.Revision, JobRules.Complete(run.State, end)),
            revision =>
            {
                if (revision is not null)
                {
                    Wrote(run.Name, revision);
                    Leave(run);
                }
                else if (_store.IsHeld(JobFiles.ClaimOf(run.Name), run.Lease))
                {
                    (run.State, run.Revision) = (_store.Read(run.Name)!, _store.RevisionOf(JobFiles.StateOf(run.Name)));
                    End(run);
                }
                else
                {
                    Leave(run);
                }
            },
            () => End(run));
    }

    private void Leave(Run run)
    {
        if (!run.IsOver)
        {
            run.IsOver = true;
            _running--;
            Decide();
        }
    }

    private sealed class Run(string name, JobState state, long revision, int lease)
    {
        public string Name => name;

        public int Lease => lease;

        public JobState State { get; set; } = state;

        public long Revision { get; set; } = revision;

        /// <summary>The send time of the last request that confirmed the lease.</summary>
        public DateTimeOffset Confirmed { get; set; }

        public bool IsOver { get; set; }
    }
}
