using System.ComponentModel;
using System.Text;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>The files below <c>/ctl</c> from which a store's placement follows. They are ordinary files, and exist only where the
/// nodes have a <see cref="ClusterPlacement"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PlacementFiles
{
    /// <summary>The file below <c>/ctl/node/ID</c> in which a node records its
    /// <see cref="ClusterPlacement.Fingerprint"/>.</summary>
    public const string Fingerprint = "quorum-placement";

    /// <summary>The file below <c>/ctl/node/ID</c> with which the leader marks a node that was unresponsive, or had a bad disk,
    /// for longer than the voter timeout. Each new leader restarts that timeout, so without the file successive leaders would
    /// disagree and move votes back and forth.</summary>
    public const string Departed = "departed";

    /// <summary>The directory that records the voter slots that a client wrote. <c>/ctl/cal/N</c> is pinned while
    /// <c>/ctl/pinned/N</c> has the same content.</summary>
    public const string PinnedDirectory = ControlPaths.Pinned;

    private static readonly Glob Pins = Glob.Parse(PinnedDirectory + "/*");

    /// <summary>Returns the members that are not marked as departed, ordered by id.</summary>
    public static List<NodeId> PresentMembers(StoreView view) =>
        [.. Members(view).Where(node => !HasDeparted(view, node)).Order()];

    internal static IEnumerable<NodeId> Members(StoreView view) =>
        ControlFiles.Nodes(view).Where(node => ControlFiles.Address(view, node) is not null);

    internal static bool HasDeparted(StoreView view, NodeId node) =>
        view.Get(ControlFiles.NodeFile(node, Departed)).Revision != Revision.Missing;

    internal static PlacementNode Describe(StoreView view, NodeId node) => new(
        node,
        ControlFiles.Text(view, ControlFiles.NodeFile(node, "zone")) ?? "",
        ControlFiles.Text(view, ControlFiles.NodeFile(node, "hostname")) ?? "");

    internal static List<NodeId> PinnedVoters(StoreView view) =>
        [.. ControlFiles.VoterSlots(view).Where(slot => ControlFiles.Text(view, PinOf(slot.Path)) == slot.Voter.Value)
            .Select(slot => slot.Voter)];

    /// <summary>Returns the commands that must follow a client's command in its batch, so that the slots it writes are pinned at
    /// the same time. Each takes effect only if its slot then holds the voter that the client asked for.</summary>
    internal static IReadOnlyList<Command> Pin(Command command)
    {
        // This runs for every write, so the usual case must not allocate.
        var transaction = command.Transaction;
        if (command.Request is null
            || !(Array.Exists(transaction.Then, AssignsSlot) || Array.Exists(transaction.Else, AssignsSlot)))
        {
            return [];
        }

        return [.. transaction.Then.Concat(transaction.Else).Where(AssignsSlot).Select(write => new Command(null, new(
            [new(write.Path, CompareKind.Value, Value: write.Value)],
            [new(WriteKind.Set, PinOf(write.Path), write.Value)],
            [])))];
    }

    /// <summary>Deletes the pins whose slots have changed since. They would otherwise pin a later automatic assignment.</summary>
    internal static IEnumerable<Command> DeleteStalePins(StoreView view) => view.Walk(Pins)
        .Where(pin => !view.Get(SlotOf(pin.Path)).Value.Span.SequenceEqual(pin.Value.Span))
        .Select(pin => new Command(null, WriteKind.Delete, pin.Path, default, pin.Revision));

    private static bool AssignsSlot(DoozerWrite write) => ControlRules.IsVoterSlot(write.Path) && write.Kind == WriteKind.Set
        && write.Path.LastIndexOf('/') == ControlFiles.VotersDirectory.Length && DoozerPath.IsValid(PinOf(write.Path))
        && write.Value.Length <= NodeId.MostCharacters && NodeId.TryParse(Encoding.UTF8.GetString(write.Value.Span), out _);

    private static string PinOf(string slot) => PinnedDirectory + slot[ControlFiles.VotersDirectory.Length..];

    private static string SlotOf(string pin) => ControlFiles.VotersDirectory + pin[PinnedDirectory.Length..];
}
