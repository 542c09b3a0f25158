using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Computes the oldest revision that must be retained after each slot. This depends only on the log, not on how a node obtained
/// its state.
/// </summary>
internal sealed class KeptHistory
{
    private readonly StateMachineOptions _options;
    private readonly long _genesis;
    private readonly List<Revised> _revisions = [];
    private readonly List<Oldest> _oldest = [];
    private long _bytes;

    public KeptHistory(StateMachineOptions options, long genesis)
    {
        (_options, _genesis) = (options, genesis);
        _oldest.Add(new(genesis + 1, Slot.Zero));
    }

    /// <summary>Gets or sets the revision of the newest snapshot of a repair or purge, which may lose history.</summary>
    public long ReplacedTo { get; set; }

    private long Head => _genesis + _revisions.Count;

    /// <summary>Applies the next decided slot.</summary>
    public void Apply(Slot slot, byte[] batch, IReadOnlyList<CommandOutcome> outcomes)
    {
        var commands = BatchCodec.Decode(batch);
        for (var i = 0; i < commands.Count; i++)
        {
            _bytes += commands[i].Length;
            while (!outcomes[i].Duplicate && Head < outcomes[i].Revision.Value)
            {
                _revisions.Add(new(slot, _bytes));
            }
        }

        var oldest = _oldest[^1].Revision;
        while (oldest <= Head && (Head - oldest >= _options.History || _bytes - Find(oldest).Bytes > _options.HistoryBytes))
        {
            oldest++;
        }

        _oldest.Add(new(oldest, oldest <= Head ? Find(oldest).Slot : slot));
    }

    /// <summary>
    /// Checks that "too late" starts exactly at that revision, even after a restart, unless the log to replay had too many slots.
    /// A lagging node may have received its state from a node that had compacted further.
    /// </summary>
    public void Require(SimNode node, StateMachine machine)
    {
        var kept = machine.History.Oldest.Value;
        var (least, most) = (_oldest[(int)machine.Applied.Value], _oldest[^1]);
        var tooManySlots = _oldest.Count - most.Slot.Value + _options.WholeStateRevisions > _options.LogSlots;
        SimFailure.Require(
            kept <= Math.Max(most.Revision, ReplacedTo + 1) || tooManySlots, "history retention",
            $"node {node.Index} compacted to revision {kept}, beyond {most.Revision}, after slot {machine.Applied}");

        // Until its first restart, a bootstrap node also has the genesis revisions.
        SimFailure.Require(
            kept >= least.Revision || least.Revision == _genesis + 1, "history retention",
            $"node {node.Index} retains revision {kept}, older than {least.Revision}, after slot {machine.Applied}");
    }

    private Revised Find(long revision) => _revisions[(int)(revision - _genesis - 1)];

    private readonly record struct Revised(Slot Slot, long Bytes);

    private readonly record struct Oldest(long Revision, Slot Slot);
}
