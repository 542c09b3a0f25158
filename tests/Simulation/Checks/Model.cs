using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>One change in the model.</summary>
/// <param name="Revision">The revision of the change.</param>
/// <param name="Kind">Set, Delete or Nop.</param>
/// <param name="Path">The file.</param>
/// <param name="Value">The new content.</param>
/// <param name="IsOwn">Whether the nodes made the change themselves, without a client request.</param>
/// <param name="Stamp">The time and author.</param>
internal sealed record ModelEvent(long Revision, WriteKind Kind, string Path, string Value, bool IsOwn, ModelStamp Stamp);

/// <summary>The time and author of a change.</summary>
/// <param name="TimeMs">Unix time in milliseconds; null before the store recorded timestamps.</param>
/// <param name="Author">The author's name; null if none was given.</param>
internal readonly record struct ModelStamp(long? TimeMs, string? Author)
{
    public static ModelStamp Of(DoozerEntry? file) => new(file?.Time?.ToUnixTimeMilliseconds(), file?.Author);

    public static ModelStamp Of(DoozerEvent change) => new(change.Time?.ToUnixTimeMilliseconds(), change.Author);
}

/// <summary>A minimal reference implementation of the store, which defines the effect of each decided batch.</summary>
internal sealed class Model
{
    private readonly Dictionary<(Guid Client, long Sequence), CommandOutcome> _answers = [];
    private readonly Queue<((Guid Client, long Sequence) Key, long Slot)> _remembered = new();
    private readonly HashSet<(Guid Client, long Sequence)> _known = [];
    private readonly Dictionary<string, List<(long Revision, string? Value)>> _versions = [];
    private readonly HashSet<string> _written = [];     // values that are written by one request only
    private readonly int _limit;
    private ModelTree _tree = new();
    private long _forgotten;
    private long _timeMs;

    public Model(StoreView genesis, int requestLimit)
    {
        _limit = requestLimit;
        Revision = FirstRevision = genesis.Revision.Value;
        foreach (var file in genesis.Walk(Glob.Everything))
        {
            var value = Encoding.UTF8.GetString(file.Value.Span);
            _tree.Put(file.Path, new(file.Revision.Value, value, LeaseId.None));
            Remember(file.Path, file.Revision.Value, value);
        }
    }

    public long FirstRevision { get; }

    public long Revision { get; private set; }

    /// <summary>Gets the changes, starting at revision FirstRevision + 1.</summary>
    public List<ModelEvent> Events { get; } = [];

    /// <summary>Gets the current files.</summary>
    public ModelTree Files => _tree;

    public ModelFile? Get(string path) => _tree.Get(path);

    /// <summary>The value at a revision; null when there was none.</summary>
    public string? ValueAt(string path, long revision) =>
        _versions.TryGetValue(path, out var versions) ? versions.FindLast(version => version.Revision <= revision).Value : null;

    /// <summary>Returns the time and author of a revision.</summary>
    public ModelStamp StampAt(long revision) => revision > FirstRevision ? Events[(int)(revision - FirstRevision - 1)].Stamp : default;

    public bool TryGetAnswer(RequestId id, out CommandOutcome outcome) => _answers.TryGetValue((id.Client, id.Sequence), out outcome);

    public void Apply(Slot slot, byte[] batch, IReadOnlyList<CommandOutcome> outcomes, long timeMs)
    {
        _timeMs = timeMs;
        var commands = BatchCodec.Decode(batch).Select(command => CommandCodec.Decode(command, World.Newer)).ToList();
        SimFailure.Require(
            commands.Count == outcomes.Count,
            "state machine", $"the state machine returned {outcomes.Count} outcomes for {commands.Count} commands");
        for (var i = 0; i < commands.Count; i++)
        {
            var expected = ApplyOnce(slot, commands[i]);
            SimFailure.Require(
                expected == outcomes[i], "state machine",
                $"slot {slot} command {i} {Describe(commands[i].Transaction)}: {outcomes[i]} instead of {expected}");
        }
    }

    private static string Describe(DoozerTransaction transaction) =>
        $"if {string.Join<DoozerCompare>(", ", transaction.If)} then {string.Join<DoozerWrite>(", ", transaction.Then)} else {string.Join<DoozerWrite>(", ", transaction.Else)}";

    private CommandOutcome ApplyOnce(Slot slot, Command command)
    {
        if (command.Request is not { } id)
        {
            SimFailure.Require(
                !command.Transaction.Then.Any(write => write.Path.StartsWith("/k/", StringComparison.Ordinal)),
                "request ids", $"a command in slot {slot} has no request ID");
            return Apply(command, isOwn: true) with { TimeMs = _timeMs };
        }

        var key = (id.Client, id.Sequence);
        if (_known.Contains(key))
        {
            return _answers[key] with { Duplicate = true };
        }

        if (id.Since < _forgotten)
        {
            return new(DoozerErrorCode.OutcomeUnknown, new(Revision), false) { TimeMs = _timeMs };
        }

        SimFailure.Require(
            !_answers.ContainsKey(key), "request ids", $"request {id} would be applied a second time in slot {slot}");
        var outcome = Apply(command, isOwn: false) with { TimeMs = _timeMs };
        _answers.Add(key, outcome);
        _known.Add(key);
        _remembered.Enqueue((key, slot.Value));
        if (_remembered.Count > _limit)
        {
            var oldest = _remembered.Dequeue();
            _known.Remove(oldest.Key);
            _forgotten = oldest.Slot;
        }

        return outcome;
    }

    /// <summary>Applies a command atomically.</summary>
    private CommandOutcome Apply(Command command, bool isOwn)
    {
        var transaction = command.Transaction;
        var stamp = new ModelStamp(_timeMs == 0 ? null : _timeMs, command.Author);
        var holds = transaction.If.All(_tree.Holds);
        var writes = holds ? transaction.Then : transaction.Else;
        var isVote = writes.Any(write => ModelTree.IsVote(write.Path));
        var tree = writes.Length > 1 || isVote ? _tree.Copy() : _tree;
        var changes = new List<ModelEvent>();
        foreach (var write in writes)
        {
            if (write.Kind == WriteKind.Delete && LeaseId.TryParsePath(write.Path, out var lease))
            {
                foreach (var bound in tree.BoundTo(lease))
                {
                    Change(new(WriteKind.Delete, bound));
                }
            }

            var path = write.Kind == WriteKind.Append ? $"{write.Path}/{Revision + changes.Count + 1:d16}" : write.Path;
            var error = tree.Validate(write, path, byNode: isOwn, _timeMs);
            if (error != DoozerErrorCode.None)
            {
                return new(error, new(Revision), false);
            }

            if (write.Kind != WriteKind.Add)
            {
                Change(write with { Path = path });
            }
            else if (tree.Sum(write) is { } sum)
            {
                Change(write with { Kind = WriteKind.Set, Value = Encoding.UTF8.GetBytes(sum) }, tree.KeptLease(write));
            }
            else
            {
                return new(DoozerErrorCode.BadCounter, new(Revision), false);
            }
        }

        if (isVote && tree.Voters() is null)
        {
            return new(DoozerErrorCode.VoteNeeded, new(Revision), false);
        }

        _tree = tree;
        changes.ForEach(Add);
        return new(holds ? DoozerErrorCode.None : DoozerErrorCode.RevisionMismatch, new(Revision), false);

        void Change(DoozerWrite write, LeaseId? kept = null)
        {
            var kind = write.Kind == WriteKind.Append ? WriteKind.Set : write.Kind;
            var value = kind == WriteKind.Set ? Encoding.UTF8.GetString(write.Value.Span) : "";
            var change = new ModelEvent(Revision + changes.Count + 1, kind, kind == WriteKind.Nop ? "/" : write.Path, value, isOwn, stamp);
            changes.Add(change);
            if (isOwn && tree.Get(write.Path) is { } file && DoozerPath.IsAtOrBelow(write.Path, Expirer.Directory))
            {
                SimFailure.Require(
                    Expiry.Contains(file.Lease) && _timeMs >= Expiry.TimeOf(file.Lease),
                    "early expiry", $"the leader deleted {write.Path} at {_timeMs}, although its lease is {file.Lease}");
            }

            if (kind != WriteKind.Nop)
            {
                var lease = Expiry.Contains(write.Lease) ? Expiry.Resolve(write.Lease, _timeMs) : write.Lease;
                tree.Put(write.Path, kind == WriteKind.Set ? new(change.Revision, value, kept ?? lease) : null);
            }
        }
    }

    private void Add(ModelEvent change)
    {
        SimFailure.Require(
            change.Kind != WriteKind.Set || !Client.IsUnique(change.Value) || _written.Add(change.Value),
            "written twice", $"the unique value {change.Value} was written again to {change.Path}");
        Revision = change.Revision;
        Events.Add(change);
        if (change.Kind != WriteKind.Nop)
        {
            Remember(change.Path, change.Revision, change.Kind == WriteKind.Set ? change.Value : null);
        }
    }

    private void Remember(string path, long revision, string? value)
    {
        if (!_versions.TryGetValue(path, out var versions))
        {
            _versions.Add(path, versions = []);
        }

        versions.Add((revision, value));
    }
}
