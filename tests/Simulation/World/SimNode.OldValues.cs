using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <content>Moves old values to scratch files as the runtime does: late, within a budget, and beside the steps.</content>
internal sealed partial class SimNode
{
    private const long PassPermille = 100;
    private const long MoveBackPermille = 10;
    private const int SlowReadRevisions = 20;
    private const long SlowValueUs = 50_000;
    private const long EmptyPermille = 200;
    private readonly DeterministicRandom _archiveRandom;
    private readonly List<ValueCell> _filled = [];
    private ValueArchive? _archive;
    private History? _archived;
    private int _savesInProgress;
    private bool _hasLostValues;
    private bool _isLoading;
    private bool _isReadingReplacedHistory;

    /// <summary>Runs a read of the history. Returns false if it has failed because a scratch file has, or is closed.</summary>
    public bool TryReadOld(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (DoozerTooLateException) when (_hasLostValues || _isReadingReplacedHistory)
        {
            return false;
        }
    }

    /// <summary>
    /// Loads the old values of some changes one at a time, and runs their read a little later. The steps can trim or replace the
    /// history all the time, but values move only after the load. It does nothing during another load.
    /// </summary>
    public void LoadSlowly(History history, Revision from, Action read)
    {
        if (_archive is null || _isLoading || from > _archive.MovedThrough)
        {
            return;
        }

        _isLoading = true;
        var cells = NeededCells.OfChanges(history, from, SlowReadRevisions, _ => true).GetEnumerator();
        FillNext();

        void FillNext()
        {
            if (!cells.MoveNext())
            {
                RequireLoaded(history, from);
            }
            else if (cells.Current.TryFill())
            {
                _filled.Add(cells.Current);
                RunLater(_archiveRandom.Between(0, SlowValueUs), FillNext);
                return;
            }

            _isLoading = false;
            _world.Trace.Add("slow-read", Index, detail: from.Value);
            RunLater(_archiveRandom.Between(0, SlowValueUs), () => ReadLate(history, read));
        }
    }

    /// <summary>Keeps the files open for a snapshot, and returns the action that ends that.</summary>
    public Action RetainOldValues()
    {
        _savesInProgress++;
        return () => _savesInProgress--;
    }

    private void RequireLoaded(History history, Revision from)
    {
        var first = Math.Max(from.Value, history.Oldest.Value);
        var last = Math.Min(from.Value + SlowReadRevisions - 1, history.Head.Value);
        for (var revision = first; revision <= last; revision++)
        {
            SimFailure.Require(
                history.IsInMemory(new(revision)), "old values", $"node {Index} has not loaded the change {revision}");
        }
    }

    private void ReadLate(History history, Action read)
    {
        _isReadingReplacedHistory = history != Replica?.Machine?.History;
        TryReadOld(read);
        _isReadingReplacedHistory = false;
    }

    private SimValueFile CreateValueFile() => new(_world, _archiveRandom, mayBeClosed: () => _isReadingReplacedHistory);

    private void StartArchive()
    {
        _savesInProgress = 0;
        _hasLostValues = false;
        _isLoading = false;
        _filled.Clear();
        _archived = null;
        _archive = _world.HasOldValueFiles ? new(CreateValueFile, OnOldValuesLost) : null;
    }

    private void MoveOldValues()
    {
        if (_archive is null || _isLoading || Replica?.Machine is not { } machine || !_archiveRandom.Chance(PassPermille))
        {
            return;
        }

        if (_archived != machine.History)
        {
            _archived = machine.History;
            _archive.Reset();
        }

        if (_savesInProgress == 0)
        {
            _archive.Release(machine.OldestState);
        }

        if (_archiveRandom.Chance(EmptyPermille))
        {
            _filled.ForEach(cell => cell.Empty());
            _filled.Clear();
        }

        if (_archiveRandom.Chance(MoveBackPermille))
        {
            _archive.MoveBack();
            return;
        }

        var budget = _world.Options.ValueBytes * _archiveRandom.Between(2, 400);
        try
        {
            _archive.Move(machine.History, machine.LogBytes, budget);
        }
        catch (IOException)
        {
            _world.Trace.Add("move-fail", Index);
        }
    }

    private void OnOldValuesLost(Revision before)
    {
        _hasLostValues = true;
        _world.HasLostOldValues = true;
        RunLater(_archiveRandom.Between(0, 50_000), () => Step((replica, _, _) =>
        {
            _world.Checker.AllowLossOfHistory(Revision.Max(before, replica.Machine?.Current.Revision ?? default));
            replica.ForgetHistory(before);
        }));
    }
}
