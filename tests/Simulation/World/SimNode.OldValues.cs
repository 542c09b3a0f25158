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
    private const long KeepUs = 500_000;
    private readonly DeterministicRandom _archiveRandom;
    private ValueArchive? _archive;
    private History? _archived;
    private int _savesInProgress;
    private bool _hasLostValues;
    private bool _isLoading;

    /// <summary>Runs a read of the history. Returns false if it has failed because a scratch file has.</summary>
    public bool TryReadOld(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (DoozerTooLateException) when (_hasLostValues)
        {
            return false;
        }
    }

    /// <summary>
    /// Loads the old values of some changes one at a time, and then runs their read. The steps continue meanwhile, and can trim,
    /// purge or replace the history, but no value moves. It does nothing if the changes are in memory, or during another load.
    /// </summary>
    public void LoadSlowly(Revision from, Action read)
    {
        if (_archive is null || _isLoading || from > _archive.MovedThrough)
        {
            return;
        }

        _isLoading = true;
        var cells = NeededCells.OfChanges(Replica!.Machine!.History, from, SlowReadRevisions, _ => true).GetEnumerator();
        var filled = new List<ValueCell>();
        FillNext();

        void FillNext()
        {
            if (cells.MoveNext() && cells.Current.TryFill())
            {
                filled.Add(cells.Current);
                RunLater(_archiveRandom.Between(0, SlowValueUs), FillNext);
                return;
            }

            _isLoading = false;
            _world.Trace.Add("slow-read", Index, detail: filled.Count);
            read();
            RunLater(_archiveRandom.Between(0, KeepUs), () => filled.ForEach(cell => cell.Empty()));
        }
    }

    /// <summary>Keeps the files open for a snapshot, and returns the action that ends that.</summary>
    public Action RetainOldValues()
    {
        _savesInProgress++;
        return () => _savesInProgress--;
    }

    private void StartArchive()
    {
        _savesInProgress = 0;
        _hasLostValues = false;
        _isLoading = false;
        _archived = null;
        _archive = _world.HasOldValueFiles ? new(() => new SimValueFile(_world, _archiveRandom), OnOldValuesLost) : null;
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
